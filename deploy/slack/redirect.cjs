// Redirects every copy of @slack/web-api in a program to SLACK_API_URL. Load it with NODE_OPTIONS="--require /path/to/redirect.cjs".
"use strict";

const Module = require("node:module");

const url = (process.env.SLACK_API_URL ?? "").trim().replace(/\/*$/, "/");
if (!/^https?:\/\//.test(url)) {
  console.error("Set SLACK_API_URL, for example to https://chat.example.com/slack/api/");
  process.exit(2);
}

const CLIENT_FILE = /[\\/]@slack[\\/]web-api[\\/]dist[\\/]WebClient\.js$/;
const load = Module.prototype.load;

Module.prototype.load = function (file) {
  load.call(this, file);
  if (!CLIENT_FILE.test(file)) return;
  this.exports.WebClient = class WebClient extends this.exports.WebClient {
    constructor(token, options) {
      super(token, { ...options, slackApiUrl: url });
    }
  };
};
