const element = document.querySelector("messenger-chat");
const query = new URLSearchParams(location.search);
const user = query.get("user") ?? "customer";

async function get(path, parameters) {
  const response = await fetch(`${path}?${new URLSearchParams({ user, ...parameters })}`);
  if (response.status === 401) return null;
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

element.addEventListener("messenger-unread", ({ detail: { count } }) => {
  document.title = count > 0 ? `(${count}) Order 1042` : "Order 1042";
});

// Without a thread, the element lists all of the user's conversations.
if (user === "customer") element.thread = await get("/thread", Object.fromEntries(query));
element.encryption = user === "support" || query.has("encrypted");
// Tabs with the same name share a connection, so they must agree on encryption.
element.name = element.encryption ? "encrypted" : "readable";
element.token = ({ deviceId }) => get("/token", { device: deviceId });
