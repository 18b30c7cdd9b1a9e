// Shows the passkey button of the consent page's second step, and submits the browser's response.
const form = document.getElementById("passkey");
const decode = (text) => Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0));
const encode = (bytes) => btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
form.hidden = !("PublicKeyCredential" in window);
form.querySelector("button").addEventListener("click", async () => {
  try {
    const options = JSON.parse(form.dataset.options);
    const allowCredentials = options.allowCredentials.map((allowed) => ({ ...allowed, id: decode(allowed.id) }));
    const publicKey = { ...options, challenge: decode(options.challenge), allowCredentials };
    const { rawId, response } = await navigator.credentials.get({ publicKey });
    const members = ["clientDataJSON", "authenticatorData", "signature"].map((name) => [name, encode(response[name])]);
    form.elements.passkey.value = JSON.stringify({ rawId: encode(rawId), response: Object.fromEntries(members) });
    form.submit();
  } catch {
    form.querySelector("[role=alert]").textContent = "No passkey was used. Try again, or enter a code.";
  }
});
