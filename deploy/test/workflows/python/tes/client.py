"""The client of a TES server."""

from typing import Optional

import requests

from tes.models import Created, ServiceInfo, Task, Tasks


class HTTPClient:
    def __init__(self, url: str, timeout: int = 10, user: Optional[str] = None,
                 password: Optional[str] = None, token: Optional[str] = None):
        if not url.startswith(("http://", "https://")):
            raise ValueError(f"{url!r} is no URL of a TES server")
        self.url = url.rstrip("/")
        self.timeout = timeout
        self.headers = {"Content-type": "application/json"}
        self.auth = None if token else (str(user), str(password))
        if token:
            self.headers["Authorization"] = f"Bearer {token}"

    def get_service_info(self) -> ServiceInfo:
        return ServiceInfo.read(self._ask("GET", "/tasks/service-info"))

    def create_task(self, task: Task) -> str:
        if not isinstance(task, Task):
            raise TypeError("a Task is wanted")
        return Created.read(self._ask("POST", "/tasks", data=task.as_json())).id

    def get_task(self, task_id: str, view: str = "BASIC") -> Task:
        return Task.read(self._ask("GET", f"/tasks/{task_id}", params={"view": view}))

    def cancel_task(self, task_id: str) -> None:
        self._ask("POST", f"/tasks/{task_id}:cancel")

    def list_tasks(self, view: str = "MINIMAL", page_size: Optional[int] = None,
                   page_token: Optional[str] = None) -> Tasks:
        return Tasks.read(self._ask("GET", "/tasks", params={
            "view": view, "page_size": page_size, "page_token": page_token}))

    def _ask(self, method: str, path: str, **more):
        answer = requests.request(method, self.url + "/v1" + path, timeout=self.timeout,
                                  headers=self.headers, auth=self.auth, **more)
        answer.raise_for_status()
        return answer.json()
