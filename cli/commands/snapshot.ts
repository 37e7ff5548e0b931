import { commandGroup } from "../command.ts";

export const snapshot = commandGroup("Save and restore the whole replicated state.", {
	decode: {
		summary: "Print the content of a snapshot file as JSON",
		load: async () => (await import("./snapshot/decode.ts")).snapshotDecode,
	},
	inspect: {
		summary: "Check a snapshot file and print its sizes",
		load: async () => (await import("./snapshot/inspect.ts")).snapshotInspect,
	},
	restore: {
		summary: "Restore the state from a snapshot",
		load: async () => (await import("./snapshot/restore.ts")).snapshotRestore,
	},
	save: { summary: "Write a snapshot file", load: async () => (await import("./snapshot/save.ts")).snapshotSave },
	verify: {
		summary: "Verify a backup offline, and print its contents",
		load: async () => (await import("./snapshot/verify.ts")).snapshotVerify,
	},
});
