/** Relays a realtime connection frame by frame, so that a test can record, change or drop frames in both directions. */
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { WebSocket, WebSocketServer } from "ws";

export type Frame = Record<string, unknown>;

/** Close codes that describe a closure without a code, and cannot be sent. */
const UNSENDABLE = [1005, 1006];

export interface Link {
  toClient(frame: object): void;
  toNode(frame: object): void;
  /** Closes both sides: with a close frame if there is a code, and otherwise abruptly. */
  close(code?: number): void;
}

/** The hooks of one connection. Without a hook, the data passes unchanged. */
export interface SocketTap {
  /** May change the URL, and returns the `Authorization` header to send. */
  readonly handshake?: (url: URL, authorization: string | undefined) => string | undefined;
  /** The node rejected the handshake. The client receives the same response. */
  readonly rejected?: (body: string) => void;
  readonly fromClient?: (frame: Frame, link: Link) => void;
  readonly fromNode?: (frame: Frame, link: Link) => void;
  /** The connection to the node has closed. The client receives the same code. */
  readonly closed?: (code: number) => void;
}

export function relay(target: URL, request: IncomingMessage, socket: Duplex, head: Buffer, tap: SocketTap): void {
  const url = new URL(request.url ?? "/", `ws://${target.host}`);
  const authorization = tap.handshake ? tap.handshake(url, request.headers.authorization) : request.headers.authorization;
  const node = new WebSocket(url, { headers: authorization === undefined ? {} : { authorization } });
  const destroy = (): void => void socket.destroy();
  node.on("error", destroy);
  socket.on("error", destroy).on("close", () => {
    node.terminate();
  });
  node.on("unexpected-response", (_, response) => {
    buffer(response).then((body) => {
      tap.rejected?.(body.toString());
      const headers = `Content-Type: application/problem+json\r\nContent-Length: ${String(body.length)}\r\nConnection: close`;
      socket.end(`HTTP/1.1 ${String(response.statusCode)} ${response.statusMessage ?? ""}\r\n${headers}\r\n\r\n${body.toString()}`);
    }, destroy);
  });
  node.on("open", () => {
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (client) => {
      client.on("error", destroy);
      join(client, node, tap);
    });
  });
}

function join(client: WebSocket, node: WebSocket, tap: SocketTap): void {
  const close = (side: WebSocket, code?: number): void => {
    if (code === undefined || UNSENDABLE.includes(code)) side.terminate();
    else side.close(code);
  };
  const link: Link = {
    toClient: (frame) => {
      client.send(JSON.stringify(frame));
    },
    toNode: (frame) => {
      node.send(JSON.stringify(frame));
    },
    close: (code) => {
      for (const side of [client, node]) close(side, code);
    },
  };
  for (const [from, to, hook] of [[client, node, tap.fromClient], [node, client, tap.fromNode]] as const) {
    from.on("message", (data: Buffer) => {
      if (to.readyState !== WebSocket.OPEN) return;
      if (hook) hook(JSON.parse(data.toString()) as Frame, link);
      else to.send(data.toString());
    });
    from.on("close", (code) => {
      if (from === node) tap.closed?.(code);
      if (to.readyState === WebSocket.OPEN) close(to, code);
    });
  }
}
