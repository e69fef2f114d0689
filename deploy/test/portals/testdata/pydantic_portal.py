"""A portal that uses the Python client of OpenAPI Generator."""

import os
import time

import openapi_client as api

KINDS = "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds"


def request(cores):
    return api.ExecutionRequest(
        executable=api.Executable(api.Process(
            kind="urn:starling:executable:process-1.0", command=["sh", "-c", r"printf '\377\0' >'/output/a b.bin'"],
        )),
        compute=api.Compute(
            kind=KINDS + "/compute/simple-compute-resource.yaml", cores=api.Range(min=cores),
            volumes=[api.Volume(kind=KINDS + "/volume/simple-volume-mount.yaml", path="/output", mode="READWRITE", resource="out")],
        ),
        storage=[api.Storage(kind=KINDS + "/storage/simple-storage-resource.yaml", meta=api.Metadata(name="out"))],
    )


def refusal(*arguments, **headers):
    try:
        broker.direct(*arguments, **headers)
    except api.ApiException as error:
        return error.data.actual_instance


client = api.ApiClient(api.Configuration(host=os.environ["STARLING_NODE"]))
broker, sessions = api.BrokerApi(client), api.SessionsApi(client)
offers = broker.ask(request(1))
print(offers.result, type(offers.offers[0].executable.actual_instance).__name__)
uuid = offers.offers[0].meta.uuid
job = broker.update_session(uuid, api.Update(kind="uri:enum-value-update", path="/phase", value="ACCEPTED"))
while job.phase not in ("COMPLETED", "FAILED"):
    time.sleep(0.1)
    job = broker.get_session(uuid)
print(job.phase.value)
name = next(file.name for file in sessions.list_files(uuid).files if file.name.startswith("output/"))
print(name, sessions.get_file(uuid, name).hex())
print(refusal(request(1_000_000)).phase.value)
print(refusal(request(1), starling_site="no site!").status)
