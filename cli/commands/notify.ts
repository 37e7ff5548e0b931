import { commandGroup } from "../command.ts";

export const notify = commandGroup("Test the notifications that an agent sends to DISCO_NOTIFY.", {
	test: { summary: "Send a sample message", load: async () => (await import("./notify/sample.ts")).notifyTest },
});
