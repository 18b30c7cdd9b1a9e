import { Alert } from "react-native";

export function showError(error: unknown): undefined {
  Alert.alert("Error", error instanceof Error ? error.message : String(error));
}
