"""A portal that uses a client of openapi-python-client."""

import os
import time

from starling_client import Client, models
from starling_client.api.broker import ask, direct, get_session, update_session
from starling_client.api.sessions import get_file, list_files

KINDS = "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds"


def request(cores):
    return models.ExecutionRequest(
        executable=models.Process(
            kind=models.ProcessKind("urn:starling:executable:process-1.0"), command=["sh", "-c", r"printf '\377\0' >'/output/a b.bin'"],
        ),
        compute=models.Compute(
            kind=KINDS + "/compute/simple-compute-resource.yaml", cores=models.Range(min_=cores),
            volumes=[models.Volume(
                kind=KINDS + "/volume/simple-volume-mount.yaml", path="/output", mode=models.VolumeMode.READWRITE, resource="out",
            )],
        ),
        storage=[models.Storage(kind=KINDS + "/storage/simple-storage-resource.yaml", meta=models.Metadata(name="out"))],
    )


client = Client(os.environ["STARLING_NODE"])
offers = ask.sync(client=client, body=request(1))
print(offers.result.value, type(offers.offers[0].executable).__name__)
uuid = offers.offers[0].meta.uuid
accept = models.Update(kind=models.UpdateKind("uri:enum-value-update"), path="/phase", value="ACCEPTED")
job = update_session.sync(uuid, client=client, body=accept)
while job.phase not in ("COMPLETED", "FAILED"):
    time.sleep(0.1)
    job = get_session.sync(uuid, client=client)
print(job.phase.value)
name = next(file.name for file in list_files.sync(uuid, client=client).files if file.name.startswith("output/"))
print(name, get_file.sync(uuid, name, client=client).payload.read().hex())
print(direct.sync(client=client, body=request(1_000_000)).phase.value)
print(direct.sync(client=client, body=request(1), starling_site="no site!").status)
