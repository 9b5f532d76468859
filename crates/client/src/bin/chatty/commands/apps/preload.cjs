// Makes Slack's Node libraries and `fetch` use SLACK_API_URL instead of Slack's address.
//
// Save this as preload.cjs, and start the program with NODE_OPTIONS="--require ./preload.cjs".

"use strict";

const Module = require("node:module");

const SLACK = /^https:\/\/(www\.)?slack\.com\/api\//;
if (!process.env.SLACK_API_URL) throw new Error("Set SLACK_API_URL, or the program would send its tokens to Slack.");
const slackApiUrl = process.env.SLACK_API_URL.replace(/\/*$/, "/");

const load = Module.prototype.load;
Module.prototype.load = function (file) {
  load.call(this, file);
  if (!/@slack[\\/]web-api[\\/]dist[\\/]WebClient\.js$/.test(file)) return;
  class WebClient extends this.exports.WebClient {
    constructor(token, options) {
      super(token, { ...options, slackApiUrl });
    }
  }
  Object.assign(this.exports, { WebClient, default: WebClient });
};

const fetch = globalThis.fetch;
globalThis.fetch = (resource, options) => {
  const url = String(resource.url ?? resource);
  if (!SLACK.test(url)) return fetch(resource, options);
  const own = url.replace(SLACK, () => slackApiUrl);
  return fetch(resource.url ? new Request(own, resource) : own, options);
};
