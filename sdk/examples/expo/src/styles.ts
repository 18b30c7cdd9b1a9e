import { StyleSheet } from "react-native";

export const styles = StyleSheet.create({
  fill: { flex: 1 },
  screen: { flex: 1, gap: 8, padding: 12, backgroundColor: "white" },
  row: { flexDirection: "row", alignItems: "center", gap: 8, paddingVertical: 8 },
  input: { maxHeight: 120, padding: 10, borderWidth: 1, borderColor: "#888", borderRadius: 8 },
  title: { fontWeight: "600" },
  note: { color: "#555" },
  bubble: { alignSelf: "flex-start", maxWidth: "80%", marginVertical: 3, padding: 10, borderRadius: 12, backgroundColor: "#eee" },
  own: { alignSelf: "flex-end", backgroundColor: "#dbe8ff" },
  image: { width: 200, height: 200, borderRadius: 8 },
});
