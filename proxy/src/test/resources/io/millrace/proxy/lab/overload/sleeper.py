"""A WSGI application that sleeps for the milliseconds in the query, or for 4 s while the file "slow" exists.

/repeat returns the request's body as many times as the query says.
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
    start_response("200 OK", [("Content-Length", "0"), ("X-Port", request["SERVER_PORT"])])
    return []


os.write(1, b"worker ready\n")
