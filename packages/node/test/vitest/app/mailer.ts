export function send(_text: string): string {
  throw new Error("the mailer is not mocked");
}
