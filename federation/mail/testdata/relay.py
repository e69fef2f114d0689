"""An aiosmtpd on loopback: relay.py ENCRYPTION MECHANISM CERTIFICATE KEY.

It prints its port, then a line of JSON for each mail as Python's own parser reads it. It ends with its standard input.
"""

import asyncio
import email
import email.policy
import json
import ssl
import sys
from typing import Any

from aiosmtpd.smtp import SMTP, AuthResult

encryption, mechanism, certificate, key = sys.argv[1:]
context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
context.load_cert_chain(certificate, key)


class Handler:
    async def handle_RCPT(self, server: Any, session: Any, envelope: Any, address: str, options: Any) -> str:
        if address.startswith("gone@"):
            return f"550 5.1.1 <{address}>: no such user"
        if address.startswith("full@"):
            return "452 4.2.2 mailbox full"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server: Any, session: Any, envelope: Any) -> str:
        message: Any = email.message_from_bytes(envelope.content, policy=email.policy.default)
        print(json.dumps({
            "From": envelope.mail_from, "To": envelope.rcpt_tos, "LoggedIn": bool(session.authenticated),
            "Headers": {name: str(value) for name, value in message.items()}, "Body": message.get_content(),
        }), flush=True)
        return "250 OK"


def authenticate(server: Any, session: Any, envelope: Any, mechanism: str, data: Any) -> AuthResult:
    if (data.login, data.password) == (b"starling", b"right password"):
        return AuthResult(success=True)
    return AuthResult(success=False, handled=False, message=f"535 {data.password.decode()} is wrong")


def connection() -> SMTP:
    return SMTP(
        Handler(), hostname="relay.test", tls_context=context if encryption == "starttls" else None,
        require_starttls=encryption == "starttls", authenticator=authenticate, auth_required=mechanism != "none",
        auth_require_tls=encryption == "starttls", auth_exclude_mechanism={"PLAIN", "LOGIN"} - {mechanism},
    )


async def main() -> None:
    loop = asyncio.get_running_loop()
    server = await loop.create_server(connection, "127.0.0.1", 0, ssl=context if encryption == "tls" else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    await loop.run_in_executor(None, sys.stdin.read)


asyncio.run(main())
