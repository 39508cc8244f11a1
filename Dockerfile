# syntax=docker/dockerfile:1

# Any image with `python` 3.14, venv and pip.
ARG BASE_IMAGE=docker.io/library/python:3.14-slim-bookworm

FROM ${BASE_IMAGE} AS dependencies
ENV PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1
WORKDIR /src
# Everything the lock file names, each with its checked hash; nothing else is there to install from afterwards.
COPY requirements.lock ./
RUN pip download --quiet --require-hashes --requirement requirements.lock --dest /wheels
COPY pyproject.toml ./
RUN python -c 'import sys, tomllib; print(*tomllib.load(sys.stdin.buffer)["project"]["dependencies"], sep="\n")' \
        <pyproject.toml >dependencies.txt \
    && python -m venv --without-pip /opt/dra-scheduler \
    && pip --python /opt/dra-scheduler install --no-index --find-links /wheels --requirement dependencies.txt

# Our code is a layer of its own, so that a change of it builds, pushes and pulls a few megabytes.
FROM dependencies AS project
COPY . .
RUN pip --python /opt/dra-scheduler install --no-index --find-links /wheels --no-deps --root /project .

FROM ${BASE_IMAGE}
COPY --from=dependencies /opt/dra-scheduler /opt/dra-scheduler
COPY --from=project /project/opt/dra-scheduler /opt/dra-scheduler
# The image knows no user of this number, nor of any other that a cluster may choose; Kopf wants a name.
ENV PATH=/opt/dra-scheduler/bin:$PATH \
    PYTHONUNBUFFERED=1 \
    USER=dra-scheduler
USER 65532:65532
WORKDIR /
EXPOSE 8080
ENTRYPOINT ["dra-operator"]
