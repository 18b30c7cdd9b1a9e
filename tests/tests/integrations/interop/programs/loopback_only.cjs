// Ends a Node.js program before it resolves a host name. The cluster has a numeric address, so any name means a missed redirect.
require("node:dns").lookup = (host) => {
  console.error(`the program tried to use the host ${host}`);
  process.exit(3);
};
