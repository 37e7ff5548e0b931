import type { HaproxyFiles } from "../../units/haproxy-files.ts";
import type { Template } from "../template.ts";
import type { AttemptMark, RunnerTemplate } from "../types.ts";
import type { Machine, TemplateSetup } from "./machine.ts";

interface Parts {
	readonly machine: Machine;
	readonly template: Template;
	/** Creates the connection to HAProxy's drivers, which may rewrite the file. */
	readonly connect: (rewrite: (text: string) => void) => HaproxyFiles;
	/** Never resolves once the tool has been killed. */
	readonly unlessKilled: () => Promise<void>;
}

export function markModel({ marks }: Machine, path: string): AttemptMark {
	return {
		recordFor(texts) {
			const change = texts.join();
			return {
				path,
				read: () => (marks.get(path)?.change === change ? (marks.get(path)?.used ?? 0) : 0),
				write: async (used) => void marks.set(path, { change, used }),
			};
		},
	};
}

/** Does what `createRunnerTemplate` does, with the machine's disk instead of the real one. */
export function unitModel(setup: TemplateSetup, { machine, template, connect, unlessKilled }: Parts): RunnerTemplate {
	const { name, program, verifies, rollsBack, waits } = setup;
	const { files, marks } = machine;
	let ours: string | undefined;
	let undo: { readonly previous: string | undefined } | undefined;
	let isFirstWrite = true;

	const isForeign = () => ours !== undefined && files.get(name) !== ours;
	const put = (text: string | undefined) => {
		if (text === undefined) files.delete(name);
		else files.set(name, text);
		ours = text;
	};
	const haproxy = connect(put);

	const restore = () =>
		haproxy.rollBack(async () => {
			await unlessKilled();
			const hasReplacedForeign = undo !== undefined && isForeign();
			if (undo !== undefined) put(undo.previous);
			undo = undefined;
			return { hasReplacedForeign };
		});

	return {
		template,
		errorFatal: false,
		...(waits && { wait: { minMs: 1_000, maxMs: 4_000 } }),
		...(program !== undefined && { commandKey: program, runsAtStart: true, mark: markModel(machine, name) }),
		...(rollsBack && { restore, lacksFiles: () => !files.has(name), onPutBack: () => haproxy.refreshServers() }),
		...(verifies && { verify: () => machine.verify(setup).finally(unlessKilled) }),

		async write(text, { keepsPlaced }) {
			const prepared = (await haproxy.prepareWrite([{ member: 0, destination: name, text }])).get(name);
			await unlessKilled();
			const isPending = isFirstWrite && marks.has(name);
			const previous = ours ?? files.get(name);
			const isDifferent = files.get(name) !== text;
			const hasReplacedForeign = isForeign();
			const needsCommand = hasReplacedForeign || (prepared?.needsReload ?? isDifferent);

			if (needsCommand && program !== undefined && !marks.has(name)) marks.set(name, { change: "", used: 0 });
			await prepared?.before?.();
			await unlessKilled();
			put(text);
			prepared?.after();
			isFirstWrite = false;

			if (keepsPlaced && needsCommand) undo = undefined;
			if (isDifferent) undo ??= { previous };
			const hasOnlyServers = prepared?.hasOnlyServers === true;
			return {
				changed: isDifferent || needsCommand,
				silent: !needsCommand,
				isPending,
				hasOnlyServers,
				hasReplacedForeign,
			};
		},
		compare: async () => ({
			foreign: isForeign() ? [name] : [],
			mayRewrite: isForeign(),
			wasReplaced: machine.replaced.delete(name),
		}),

		beforeCommand: (purpose) => haproxy.beforeCommand(purpose).finally(unlessKilled),
		runCommand: () => machine.runCommand(program ?? "").finally(unlessKilled),
		confirm: () => haproxy.confirm(),
		async afterCommand({ kind }) {
			if (kind === "rollback") haproxy.rolledBack();
		},
		async onChangeApplied() {
			await unlessKilled();
			undo = undefined;
			haproxy.applied();
			marks.delete(name);
		},

		observe: (step, isRendered) => haproxy.observe(step, isRendered),
		maintain: (state) => haproxy.maintain(state),
		hasFailingFeed: () => haproxy.hasFailingFeed,
	};
}
