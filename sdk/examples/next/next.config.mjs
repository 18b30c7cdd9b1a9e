// Messenger needs no configuration. These options stop Next.js from watching the repository, adding files and checking for upgrades.
export default { turbopack: { root: import.meta.dirname }, agentRules: false, experimental: { agentUpgrade: false } };
