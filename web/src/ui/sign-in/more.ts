// The parts of the sign-in page that most visits do not display. They are loaded after it.

export { ForgotPassword, ImportedNote, NewPassword, PreviousWorkspaceNote } from "./new-password";
export { RetainedNote } from "./retained";
export { Token } from "./token";
