import { registerRootComponent } from "expo";
import { getRandomValues } from "expo-crypto";
import { installGlobals } from "messenger-sdk/react-native";
import { App } from "./src/app";

installGlobals({ getRandomValues });
registerRootComponent(App);
