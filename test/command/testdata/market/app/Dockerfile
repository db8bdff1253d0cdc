ARG BASE
FROM ${BASE}
RUN echo 'market:x:4321:4321::/app:/bin/sh' >>/etc/passwd && mkdir -p /keys /usr/local/bin && chown 4321 /keys && \
    ln -s "$(command -v python3)" /usr/local/bin/market-python
COPY vendor /opt/vendor
COPY *.py /app/
ENV PYTHONPATH=/opt/vendor PATH=/usr/local/bin:/usr/bin
WORKDIR /app
USER market
ENTRYPOINT ["market-python"]
CMD ["api.py"]
