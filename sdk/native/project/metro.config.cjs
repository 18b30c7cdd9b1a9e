// bundle.js copies this project into the example, whose packages it uses.
module.exports = { ...require("expo/metro-config").getDefaultConfig(__dirname), watchFolders: [require("node:path").dirname(__dirname)] };
