import { openDatabaseSync } from "expo-sqlite";
import { sqliteStorage } from "messenger-sdk/react-native";
import { KeyboardAvoidingView } from "react-native";
import { SafeAreaProvider, SafeAreaView } from "react-native-safe-area-context";
import { Account } from "./account";
import { styles } from "./styles";

const server = process.env.EXPO_PUBLIC_MESSENGER_URL ?? "http://127.0.0.1:7401";
const storage = sqliteStorage(openDatabaseSync("messenger.db"));

export function App() {
  return (
    <SafeAreaProvider>
      <KeyboardAvoidingView behavior="padding" style={styles.fill}>
        <SafeAreaView style={styles.screen}>
          <Account server={server} storage={storage} />
        </SafeAreaView>
      </KeyboardAvoidingView>
    </SafeAreaProvider>
  );
}
