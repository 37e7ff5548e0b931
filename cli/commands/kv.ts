import { commandGroup } from "../command.ts";

export const kv = commandGroup("Read and write the key-value store.", {
	cp: { summary: "Copy a key, or everything below a prefix", load: async () => (await import("./kv/cp.ts")).kvCp },
	delete: {
		summary: "Remove a key, or everything below a prefix",
		load: async () => (await import("./kv/delete.ts")).kvDelete,
	},
	diff: {
		summary: "Compare two prefixes, or a prefix with a file",
		load: async () => (await import("./kv/diff.ts")).kvDiff,
	},
	edit: { summary: "Change a value in an editor", load: async () => (await import("./kv/edit.ts")).kvEdit },
	export: { summary: "Print keys and values as JSON", load: async () => (await import("./kv/export.ts")).kvExport },
	get: { summary: "Print values", load: async () => (await import("./kv/get.ts")).kvGet },
	import: {
		summary: "Import keys from the output of kv export",
		load: async () => (await import("./kv/import.ts")).kvImport,
	},
	log: {
		summary: "Print the earlier values of a key, or of the keys below a prefix",
		load: async () => (await import("./kv/log.ts")).kvLog,
	},
	mv: { summary: "Rename a key, or everything below a prefix", load: async () => (await import("./kv/cp.ts")).kvMv },
	put: { summary: "Write a key", load: async () => (await import("./kv/put.ts")).kvPut },
	rollback: {
		summary: "Restore an earlier value of a key",
		load: async () => (await import("./kv/rollback.ts")).kvRollback,
	},
	search: {
		summary: "Find keys by words in their names or values",
		load: async () => (await import("./kv/search.ts")).kvSearch,
	},
	undo: {
		summary: "Restore all keys that were written at an index",
		load: async () => (await import("./kv/undo.ts")).kvUndo,
	},
});
