/** Until the next reload, answers each `send` frame with 503. The client repeats it over REST, where a test can intercept it. */
export function sendOverRest(page) {
  return page.evaluate(() => {
    const { prototype } = window.WebSocket;
    const { send } = prototype;
    prototype.send = function (text) {
      const { t, request_id } = JSON.parse(text);
      if (t !== "send") return send.call(this, text);
      this.onmessage({ data: JSON.stringify({ t: "error", request_id, status: 503, code: "unavailable", frame_seq: 0 }) });
    };
  });
}
