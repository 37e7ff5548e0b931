import type { Host } from "./adapters/hosts.ts";
import type { Context } from "./context.ts";
import type { Project } from "./plan/project.ts";
import type { Journal } from "./steps/journal.ts";

/** The choices of the user, other than those that select the project and its hosts. */
export interface Choices {
	/** The services that the user has named. */
	readonly services: readonly string[];
	readonly build: boolean;
	readonly pull: boolean;
	readonly forcesRecreation: boolean;
	readonly removesOrphans: boolean;
	readonly allowsNewMounts: boolean;
	readonly isDryRun: boolean;
	/** The options with which another command selects the same project and hosts. */
	readonly selection: string;
}

/** A project whose hosts are connected. Unless it is a dry run, the journal has the lock. */
export interface Session extends Context {
	readonly project: Project;
	readonly hosts: readonly [Host, ...Host[]];
	readonly journal: Journal;
	readonly choices: Choices;
	readonly startMs: number;
}

/** Fails only when the work has ended on every host, so that none continues without the lock. */
export async function onAllHosts<Result>(
	hosts: readonly Host[],
	work: (host: Host) => Promise<Result>,
): Promise<readonly Result[]> {
	const running = hosts.map(work);
	await Promise.allSettled(running);
	return Promise.all(running);
}
