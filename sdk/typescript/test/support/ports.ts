/** Free ports for a test cluster. */
import { once } from "node:events";
import { createServer } from "node:net";

/** The first of the ports that a cluster of so many nodes takes, all of them free. */
export async function freePorts(nodes: number): Promise<number> {
  const isFree = async (port: number): Promise<boolean> => {
    const server = createServer().listen(port, "127.0.0.1");
    const outcome = await once(server, "listening").then(() => true, () => false);
    server.close();
    return outcome;
  };
  for (;;) {
    const base = 20_000 + Math.floor(Math.random() * 10_000);
    const ports = [0, 100, 200].flatMap((offset) => Array.from({ length: nodes }, (_, node) => base + offset + node));
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return base;
  }
}
