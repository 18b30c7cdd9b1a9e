import { useChat, useConversations, useMe } from "messenger-react/hooks";
import { partnerOf, type Thread } from "messenger-sdk/chat";
import { summary } from "messenger-sdk/text";
import { useState } from "react";
import { Button, FlatList, Pressable, Text, TextInput, View } from "react-native";
import { showError } from "./errors";
import { Name } from "./name";
import { styles } from "./styles";

export function Conversations({ onSelect }: { onSelect(thread: string): void }) {
  const chat = useChat();
  const conversations = useConversations();
  const [username, setUsername] = useState("");

  async function start() {
    const query = username.trim().toLowerCase();
    const person = (await chat.call("findPeople", { query })).find((found) => found.username?.toLowerCase() === query);
    if (!person) throw new Error(`There is no user named ${query}.`);
    // React Native cannot open encrypted threads.
    onSelect((await chat.call("direct", { user: person.id, readable: true })).thread);
  }

  return (
    <>
      <View style={styles.row}>
        <TextInput
          style={[styles.input, styles.fill]}
          placeholder="Find a username"
          autoCapitalize="none"
          value={username}
          onChangeText={setUsername}
        />
        <Button title="Chat" disabled={!username.trim()} onPress={() => start().catch(showError)} />
      </View>
      <FlatList data={conversations} renderItem={({ item }) => <Item thread={item} onPress={() => onSelect(item.id)} />} />
    </>
  );
}

function Item({ thread, onPress }: { thread: Thread; onPress(): void }) {
  const partner = partnerOf(thread, useMe()?.id);
  return (
    <Pressable role="button" style={styles.row} disabled={!thread.readable} onPress={onPress}>
      <View style={styles.fill}>
        <Text style={styles.title}>{partner ? <Name user={partner} /> : thread.title}</Text>
        <Text style={styles.note} numberOfLines={1}>
          {thread.readable ? summary(thread.last?.text ?? "") : "Encrypted: open it in a browser"}
        </Text>
      </View>
      {thread.unread > 0 && <Text>{thread.unread} unread</Text>}
    </Pressable>
  );
}
