import { createRequire } from "node:module";
import { send } from "./mailer";

// Neither an enum nor an interface survives the transformation, so the lines below move.
export enum Key {
  Visits = "visits",
}

interface Store {
  redis(...words: (string | number)[]): Promise<string | null>;
}

export const { redis }: Store = createRequire(import.meta.url)("../../redis.js");

export async function visit(amount: number): Promise<void> {
  const before = Number(await redis("get", Key.Visits));
  await redis("set", Key.Visits, before + amount);
}

export function notify(): never {
  throw new Error(`${send("hello")} ${new Error().stack?.split("\n")[1]}`);
}
