"""Imitates an empty bucket and the credential services of three clouds. Each credential spells out how it was obtained."""

import base64
import json
import re
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

SECRET = "hushhush"
"""A part of every secret, which no output may contain."""


class Cloud:
    """The servers, and what they have seen."""

    def __init__(self, folder: Path) -> None:
        self.callers: list[str] = []
        self.lifetime = 3600
        self.is_throttled = False
        new = "openssl req -x509 -newkey rsa:2048 -nodes -days 2"
        for command in (
            f"{new} -subj /CN=authority -addext keyUsage=keyCertSign -keyout ca.key -out ca.pem",
            (
                f"{new} -subj /CN=mock -CA ca.pem -CAkey ca.key -keyout tls.key -out tls.pem"
                " -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
            ),
        ):
            subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "tls.pem", folder / "tls.key")
        Request.cloud = self
        plain, secure = (ThreadingHTTPServer(("127.0.0.1", 0), Request) for _ in range(2))
        secure.socket = context.wrap_socket(secure.socket, server_side=True)
        for server in (plain, secure):
            threading.Thread(target=server.serve_forever, daemon=True).start()
        self.host = f"127.0.0.1:{plain.server_port}"
        self.tls_url = f"https://127.0.0.1:{secure.server_port}"


def xml(**members: str) -> str:
    return "".join(f"<{name}>{value}</{name}>" for name, value in members.items())


class Request(BaseHTTPRequestHandler):
    cloud: Cloud

    def log_message(self, format: str, *args: object) -> None:
        pass

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        form = json.loads(body) if body.startswith("{") else dict(parse_qsl(f"{url.query}&{body}"))
        if self.is_lost(url.path):
            return
        status, answer = self.answer(url.path, form)
        content = (answer if isinstance(answer, str) else json.dumps(answer)).encode()
        self.send_response(status)
        self.send_header("Content-Type", "text/xml" if isinstance(answer, str) else "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Metadata-Flavor", "Google")
        if url.path == "/latest/api/token":
            self.send_header("x-aws-ec2-metadata-token-ttl-seconds", "21600")
        self.send_header("ETag", '"1"')
        self.end_headers()
        self.wfile.write(content)

    do_PUT = do_POST = do_DELETE = do_GET

    def is_lost(self, path: str) -> bool:
        """Imitates a hop limit of 1 for the metadata service at `/hop/`."""
        if path.endswith("/latest/api/token") and "/hop/" in path:
            # The answer never arrives, so the client closes the connection.
            self.rfile.read(1)
            return True
        return False

    def caller(self) -> str:
        """The key or token. `+` marks a session token, and `@` another region than the default one."""
        login = self.headers.get("Authorization", "anonymous")
        if signed := re.search("Credential=([^/]*)/[^/]*/([^/]*)", login):
            token = "+" if "x-amz-security-token" in self.headers else ""
            return f"{signed[1]}{token}@{signed[2]}".removesuffix("@us-east-1")
        return issuer(login.removeprefix("Bearer ").split(":")[0])

    def answer(self, path: str, form: dict[str, str]) -> tuple[int, object]:
        if "//bucket" in self.requestline:
            return 400, xml(Error=xml(Code="InvalidBucketName"))
        if "/bucket" in path:
            self.cloud.callers.append("SAS" if "sig" in form else self.caller())
            if self.caller() == "withdrawn":
                return 403, xml(Error=xml(Code="InvalidAccessKeyId"))
            if self.command == "DELETE" and "x-ms-version" in self.headers:
                return 403, ""
            if self.command != "GET" or "list-type" in form or "comp" in form:
                return 200, xml(ListBucketResult=xml(Blobs=""))
            return 404, xml(Error=xml(Code="NoSuchKey"))
        if self.path.startswith("http:"):
            return 403, "credentials were requested through the proxy"
        if "Action" in form:
            return self.sts(form)
        if self.command == "POST" and "revoked" in form.get("subject_token", ""):
            return 400, {"error": "invalid_grant", "error_description": "The token is revoked"}
        answer = self.amazon(path, form) or self.oauth(path, form)
        return (200, answer) if answer else (404, "")

    def expiry(self) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + self.cloud.lifetime))

    def keys(self, name: str, token: str = "Token") -> dict[str, str]:
        return {"AccessKeyId": name, "SecretAccessKey": SECRET, token: SECRET, "Expiration": self.expiry()}

    def sts(self, form: dict[str, str]) -> tuple[int, str]:
        role, action = form["RoleArn"].split("/")[-1], form["Action"]
        if role == "denied":
            return 403, xml(ErrorResponse=xml(Error=xml(Code="AccessDenied", Message="Not trusted")))
        if role == "busy":
            self.cloud.is_throttled = not self.cloud.is_throttled
            if self.cloud.is_throttled:
                return 400, xml(ErrorResponse=xml(Error=xml(Code="Throttling", Message="Wait")))
        proof = [form.get("WebIdentityToken", self.caller()).strip()]
        if "ExternalId" in form:
            proof += [form["ExternalId"], form["RoleSessionName"]]
        keys = xml(Credentials=xml(**self.keys(f"{role}({';'.join(proof)})", "SessionToken")))
        return 200, xml(**{f"{action}Response": xml(**{f"{action}Result": keys})})

    def amazon(self, path: str, form: dict[str, str]) -> object:
        if path == "/latest/api/token":
            return SECRET
        if "/security-credentials/" in path and (path.startswith("/v1/") or self.headers["x-aws-ec2-metadata-token"]):
            return "machine" if path.endswith("/") else self.keys("machine")
        if path == "/container":
            return self.keys(f"container({self.caller()})")
        if path == "/token":
            return {"accessToken": "refreshed", "expiresIn": 3600}
        if path == "/federation/credentials":
            name = f"{form['role_name']}({self.headers['x-amz-sso_bearer_token']})"
            keys = {"accessKeyId": name, "secretAccessKey": SECRET, "sessionToken": SECRET}
            return {"roleCredentials": {**keys, "expiration": int(time.time() + self.cloud.lifetime) * 1000}}
        return None

    def oauth(self, path: str, form: dict[str, str]) -> object:
        if path.endswith(":generateAccessToken"):
            return {"accessToken": f"impersonated({self.caller()})", "expireTime": self.expiry()}
        if not path.endswith("/token") or "/latest/" in path:
            return None if "/latest/" in path else {"email": "default", "scopes": [], "value": "from-url"}
        proofs = [form[name] for name in ("subject_token", "refresh_token", "assertion", "client_id") if name in form]
        return {
            "access_token": issuer(proofs[0].strip()) if proofs else "machine",
            "token_type": "Bearer",
            "issued_token_type": "urn:ietf:params:oauth:token-type:access_token",
            "expires_in": self.cloud.lifetime,
            "expires_on": str(int(time.time()) + self.cloud.lifetime),
        }


def issuer(token: str) -> str:
    """The issuer of a JWT. Any other token stands for itself."""
    if not token.startswith("eyJ"):
        return token
    return str(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["iss"])
