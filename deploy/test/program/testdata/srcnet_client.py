"""srcnet_client.py METHOD KEYWORDS calls a method of SRCNet's client at $BROKER_URL, and prints the outcome as JSON."""

import contextlib
import io
import json
import os
import sys
from typing import Any

import requests
from ska_src_ef_broker_client import Broker, Job


def other_calls(broker: Broker, job_id: str, printed: str) -> None:
    """Checks the calls that only present the contract's answers in another form, on the oldest job."""
    job, client = broker.job(job_id), broker.client
    assert client.healthz().ok
    assert job.wait()["state"] == job.cancel()["state"] == "COMPLETE"
    assert job.succeeded() and job.next_action()
    assert job.status(verbose=True)["backend_details"]["exit_code"] == 0
    assert printed in job.logs()
    assert [one["job_id"] for one in client.list_jobs(offset=len(broker.jobs()) - 1).json()["jobs"]] == [job_id]
    with contextlib.redirect_stdout(io.StringIO()) as shown:
        client.display_job_status(job_id)
        client.display_job_logs(job_id)
    assert printed in shown.getvalue() and "run_id=" + job.raw_status()["run_id"] in shown.getvalue()


def call(method: str, keywords: dict[str, Any]) -> Any:
    broker = Broker.from_env(url=os.environ["BROKER_URL"])  # without a URL, the client has a default host
    if method == "other_calls":
        return other_calls(broker, **keywords)
    result = getattr(broker if hasattr(broker, method) else broker.client, method)(**keywords)
    if isinstance(result, requests.Response):
        return result.json()
    return result.job_id if isinstance(result, Job) else result


try:
    print(json.dumps({"result": call(sys.argv[1], json.loads(sys.argv[2]) or {})}))
except requests.HTTPError as refused:
    print(json.dumps({"refusal": f"{refused.response.status_code} {refused.response.json()['detail']}"}))
