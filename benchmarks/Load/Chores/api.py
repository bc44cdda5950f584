"""A client of the JSON gateway. As a program, it sends COUNT requests over eight connections, and replaces # in BODY by their numbers.

usage: api.py URL PATH COUNT BODY
"""
import http.client
import os
import ssl
import sys
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor

CONNECTIONS = 8


def tls_of(variables: Mapping[str, str]) -> ssl.SSLContext:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.load_verify_locations(variables['ETCDCTL_CACERT'])
    tls.load_cert_chain(variables['ETCDCTL_CERT'], variables['ETCDCTL_KEY'])
    return tls


def connect(url: str, tls: ssl.SSLContext) -> http.client.HTTPSConnection:
    return http.client.HTTPSConnection(url.removeprefix('https://'), context=tls, timeout=60)


def post(connection: http.client.HTTPSConnection, path: str, body: str) -> None:
    connection.request('POST', f'/v3/{path}', body.encode())
    response = connection.getresponse()
    text = response.read()
    if response.status != 200:
        raise http.client.HTTPException(f'{path}: {response.status} {text!r}')


def post_many(url: str, path: str, count: int, body: str) -> None:
    tls = tls_of(os.environ)

    def post_share(first: int) -> None:
        connection = connect(url, tls)
        for number in range(first, count, CONNECTIONS):
            # Eight digits are also valid base64, so they can stand for a key.
            post(connection, path, body.replace('#', f'{number:08}'))

    with ThreadPoolExecutor(CONNECTIONS) as threads:
        list(threads.map(post_share, range(CONNECTIONS)))


if __name__ == '__main__':
    post_many(sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4])
