"""The least that replacing a member can take."""
import os
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from .shell import Cost
from .stages import Folder


def send_and_write(stage: Folder) -> Cost:
    """Sends the database over loopback, without TLS, and writes and syncs it once."""
    copy, buffer = stage.shell.folder / 'copy.db', memoryview(bytearray(1 << 20))
    with socket.create_server(('127.0.0.1', 0)) as listener, ThreadPoolExecutor(1) as thread:
        def send() -> None:
            with socket.create_connection(listener.getsockname()) as sender, open(stage.shell.variables['SEED'], 'rb') as database:
                sender.sendfile(database)

        began = time.perf_counter()
        sending = thread.submit(send)
        with listener.accept()[0] as receiver, open(copy, 'wb') as file:
            while count := receiver.recv_into(buffer):
                file.write(buffer[:count])
            file.flush()
            os.fsync(file.fileno())
        seconds = time.perf_counter() - began
        sending.result()
    copy.unlink()
    return Cost(seconds)
