"""A WSGI application that sleeps for the milliseconds in the query, or for 4 s while the file "slow" exists.

/repeat returns the request's body as many times as the query says. A path that ends in /large has 9,000 bytes.
Pages return 500 while the file "broken" exists.
"""
import os
import time


def application(request, start_response):
    if request["PATH_INFO"] == "/repeat":
        body, times = request["wsgi.input"].read(), int(request["QUERY_STRING"])
        start_response("200 OK", [("Content-Length", str(len(body) * times))])
        return [body] * times
    if request["PATH_INFO"] != "/health":
        time.sleep(4 if os.path.exists("slow") else int(request["QUERY_STRING"]) / 1000)
        if os.path.exists("broken"):
            start_response("500 Internal Server Error", [("Content-Length", "0")])
            return []
    body = b"x" * 9000 if request["PATH_INFO"].endswith("/large") else b""
    start_response("200 OK", [("Content-Length", str(len(body))), ("X-Port", request["SERVER_PORT"])])
    return [body]


os.write(1, b"worker ready\n")
