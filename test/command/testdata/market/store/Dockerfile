ARG BASE
FROM ${BASE}
COPY store.py entrypoint /usr/local/bin/
RUN mv /usr/local/bin/store.py /usr/local/bin/store && chmod 755 /usr/local/bin/store /usr/local/bin/entrypoint && mkdir /data
ENV PATH=/usr/local/bin:/usr/bin
VOLUME /data
EXPOSE 9000
ENTRYPOINT ["entrypoint"]
CMD ["store", "serve"]
