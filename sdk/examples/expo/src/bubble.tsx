import { useChat, useConnection, useMe } from "messenger-react/hooks";
import { dataUrl, type Attachment, type Message } from "messenger-sdk/chat";
import { useEffect, useState } from "react";
import { Button, Image, Text, View } from "react-native";
import { showError } from "./errors";
import { Name } from "./name";
import { styles } from "./styles";

/** A larger image without a thumbnail is listed by name, because a `data:` URL holds it in memory. */
const IMAGE_BYTES_MAX = 2_000_000;

export function Bubble({ message }: { message: Message }) {
  const chat = useChat();
  const { thread, id, sender, content, text, files, outgoing } = message;
  const isOwn = useMe()?.id === sender;
  return (
    <View style={[styles.bubble, isOwn && styles.own]}>
      <Text style={styles.title}>
        <Name user={sender} />
      </Text>
      {files.map((file) => (
        <FilePreview key={file.id} thread={thread} message={id} file={file} />
      ))}
      <Text selectable>{content === "deleted" || content === "expired" ? "Deleted message" : text}</Text>
      {outgoing === "waiting" && <Text style={styles.note}>Sending…</Text>}
      {outgoing === "failed" && <Button title="Retry" onPress={() => chat.call("resend", { thread, id }).catch(showError)} />}
    </View>
  );
}

function FilePreview({ thread, message, file }: { thread: string; message: string; file: Attachment }) {
  const chat = useChat();
  const [uri, setUri] = useState<string>();
  const { id, type, size, hasThumbnail: thumbnail } = file;
  const shouldLoad = useConnection() === "online" && !uri && (thumbnail || (type.startsWith("image/") && size <= IMAGE_BYTES_MAX));
  useEffect(() => {
    if (shouldLoad) chat.call("file", { thread, message, id, thumbnail }).then(dataUrl).then(setUri, console.warn);
  }, [chat, thread, message, id, thumbnail, shouldLoad]);

  const name = file.name ?? "File";
  return uri ? <Image source={{ uri }} alt={name} style={styles.image} /> : <Text style={styles.note}>{name}</Text>;
}
