ARG BASE
FROM ${BASE}
COPY . /app/
WORKDIR /app
CMD ["python3", "depot.py"]
