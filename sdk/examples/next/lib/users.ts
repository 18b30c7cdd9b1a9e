// The application's users. Replace this list with your database.

export interface User {
  id: string;
  name: string;
}

export const USERS: readonly User[] = [
  { id: "ann", name: "Ann Smith" },
  { id: "ben", name: "Ben Okafor" },
  { id: "chloe", name: "Chloé Martin" },
];

export const DEMO_PASSWORD = "demo";

export const findUser = (id: unknown): User | undefined => USERS.find((user) => user.id === id);
