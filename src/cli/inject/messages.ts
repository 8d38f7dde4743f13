/** Something that `inject` tells the user on standard error. */
export interface Message {
  /** A warning asks the user to change or check something. A note only informs. */
  readonly level: 'note' | 'warning';
  /** A command that is mentioned within the text is enclosed in backticks. */
  readonly text: string;
  /** A complete shell command that the text introduces. */
  readonly command?: string;
  /** Whether the command is a step of deploying the output. Such messages are printed last. */
  readonly isNextStep?: boolean;
}

/** A message, the text of a warning, or `false` or `null` if there is nothing to say. */
export type Advice = Message | string | false | null;

export function createNote(text: string): Message {
  return { level: 'note', text };
}

/** Converts the advice that applies to messages that start with the name of their object. */
export function listMessagesAbout(objectName: string, advice: readonly Advice[]): Message[] {
  return advice.flatMap((one) => {
    if (one === false || one === null) return [];
    const message: Message = typeof one === 'string' ? { level: 'warning', text: one } : one;
    return [{ ...message, text: `${objectName}: ${message.text}` }];
  });
}

/** The resulting manifests, and the messages about them. */
export interface InjectResult {
  readonly text: string;
  readonly messages: readonly Message[];
}
