import { useChat, useDraft, useTimeline, useTyping } from "messenger-react/hooks";
import { useEffect, useMemo, useRef } from "react";
import { Button, FlatList, Text, TextInput, View } from "react-native";
import { Bubble } from "./bubble";
import { showError } from "./errors";
import { Name } from "./name";
import { styles } from "./styles";

export function Conversation({ thread }: { thread: string }) {
  const chat = useChat();
  const { messages, error, loadOlder } = useTimeline(thread);
  const [typist] = useTyping(thread);
  const newestFirst = useMemo(() => messages.filter(({ hidden }) => !hidden).reverse(), [messages]);
  const upTo = newestFirst.find(({ outgoing }) => outgoing === null)?.id;
  useEffect(() => {
    if (upTo) chat.call("read", { thread, upTo }).catch(console.warn);
  }, [chat, thread, upTo]);

  return (
    <>
      {error && <Text style={styles.note}>{error.message}</Text>}
      <FlatList inverted data={newestFirst} renderItem={({ item }) => <Bubble message={item} />} onEndReached={() => loadOlder()} />
      {typist ? (
        <Text style={styles.note}>
          <Name user={typist} /> is typing…
        </Text>
      ) : null}
      <Composer thread={thread} />
    </>
  );
}

function Composer({ thread }: { thread: string }) {
  const chat = useChat();
  const [text, setText] = useDraft(thread);
  const lastTyped = useRef("");

  function type(next: string) {
    lastTyped.current = next;
    setText(next);
    chat.call("typing", { thread, stop: next === "" }).catch(console.warn);
  }

  function send() {
    type("");
    chat.send(thread, text.trim()).catch((error: unknown) => {
      type(`${text}\n${lastTyped.current}`.trim());
      showError(error);
    });
  }

  return (
    <View style={styles.row}>
      <TextInput style={[styles.input, styles.fill]} placeholder="Message" multiline value={text} onChangeText={type} />
      <Button title="Send" disabled={!text.trim()} onPress={send} />
    </View>
  );
}
