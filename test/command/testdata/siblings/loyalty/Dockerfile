ARG BASE
FROM ${BASE}
COPY . /app/
WORKDIR /app
CMD ["python3", "main.py"]
