"""One HTTP/3 request with aioquic. The options are named after those of ngtcp2's gtlsclient.

It prints the response headers and "GOAWAY" as they arrive, and exits with 0 only if the response is complete.
"""

import argparse
import random
import select
import socket
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

from aioquic.h3.connection import H3_ALPN, FrameType, H3Connection
from aioquic.h3.events import DataReceived, HeadersReceived
from aioquic.quic.configuration import QuicConfiguration
from aioquic.quic.connection import QuicConnection
from aioquic.quic.events import ConnectionTerminated, StreamReset

REBIND_AFTER_BYTES = 256 * 1024


class ReportingConnection(H3Connection):
    """aioquic has no event for GOAWAY."""

    def _handle_control_frame(self, frame_type, frame_data):
        if frame_type == FrameType.GOAWAY:
            print("GOAWAY", flush=True)
        super()._handle_control_frame(frame_type, frame_data)


class Client:
    def __init__(self, options):
        self.options = options
        self.url = urlsplit(options.url)
        self.server = (options.host, options.port)
        self.chance = random.Random(1)
        self.socket = self.new_socket()
        configuration = QuicConfiguration(alpn_protocols=H3_ALPN, server_name=self.url.hostname, idle_timeout=30)
        configuration.original_version = options.version
        configuration.load_verify_locations(options.ca)
        self.quic = QuicConnection(configuration=configuration)
        self.quic.connect(self.server, time.monotonic())
        self.http = ReportingConnection(self.quic)

    def new_socket(self):
        """It is connected, so the kernel drops replies from any other address."""
        result = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        result.connect(self.server)
        return result

    def send_request(self):
        """A body has no Content-Length, unlike gtlsclient's."""
        body = self.options.data
        stream = self.quic.get_next_available_stream_id()
        headers = {
            ":method": self.options.http_method,
            ":scheme": "https",
            ":authority": self.url.netloc,
            ":path": self.url.path,
        }
        self.http.send_headers(stream, [(k.encode(), v.encode()) for k, v in headers.items()], end_stream=not body)
        if body:
            self.http.send_data(stream, body.read_bytes(), end_stream=True)

    def flush(self):
        for datagram, _ in self.quic.datagrams_to_send(time.monotonic()):
            if self.chance.random() >= self.options.tx_loss:
                self.socket.send(datagram)

    def events(self):
        while True:
            self.flush()
            deadline = self.quic.get_timer()
            if select.select([self.socket], [], [], max(0, deadline - time.monotonic()))[0]:
                datagram = self.socket.recv(65536)
                if self.chance.random() >= self.options.rx_loss:
                    self.quic.receive_datagram(datagram, self.server, time.monotonic())
            else:
                self.quic.handle_timer(time.monotonic())
            while event := self.quic.next_event():
                if isinstance(event, (ConnectionTerminated, StreamReset)):
                    sys.exit(str(event))
                yield from self.http.handle_event(event)

    def rebind(self):
        """As a NAT does it: the port changes, and the QUIC connection does not know."""
        old, self.socket = self.socket, self.new_socket()
        old.close()
        self.quic.send_ping(0)
        print("Changing local address", flush=True)

    def run(self):
        self.send_request()
        must_rebind = self.options.nat_rebinding
        with open(self.options.download / Path(self.url.path).name, "wb", buffering=0) as file:
            for event in self.events():
                if isinstance(event, HeadersReceived):
                    for name, value in event.headers:
                        print(f"[{name.decode()}: {value.decode()}]", flush=True)
                elif isinstance(event, DataReceived):
                    file.write(event.data)
                if event.stream_ended:
                    break
                if must_rebind and file.tell() >= REBIND_AFTER_BYTES:
                    must_rebind = False
                    self.rebind()
        self.quic.close(error_code=0x100)
        self.flush()


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--ca", required=True)
parser.add_argument("--download", type=Path, required=True, help="the directory for the response body")
parser.add_argument("--http-method", default="GET")
parser.add_argument("--data", type=Path, help="the file with the request body")
parser.add_argument("--tx-loss", type=float, default=0)
parser.add_argument("--rx-loss", type=float, default=0)
parser.add_argument("--nat-rebinding", action="store_true", help="change the port during the download")
parser.add_argument("--version", type=lambda text: int(text, 16), help="the QUIC version of the first packet")
parser.add_argument("host")
parser.add_argument("port", type=int)
parser.add_argument("url")
Client(parser.parse_args()).run()
