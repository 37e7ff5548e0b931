import type { Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { SupervisedProgram } from "../../lib/process/supervisor.ts";
import { VariablesFile } from "../files/variables-file.ts";
import { checkStart, type StartOptions, startChild, startProgram } from "../process/child.ts";
import { openSession } from "../sources/session.ts";

type Public<Instance> = Pick<Instance, keyof Instance>;

export interface OpenFile extends Omit<Public<VariablesFile>, "mark" | "written"> {
	readonly mark: Pick<VariablesFile["mark"], "path" | "exists" | "clear" | "recordFor">;
	readonly written: Pick<VariablesFile["written"], "look" | "compare" | "keepForeign" | "allowEditsByCommand">;
}

/** What the runner needs from the agent, the processes and the disk. The simulation replaces it with models. */
export interface System {
	readonly openSession: typeof openSession;
	readonly checkStart: typeof checkStart;
	readonly startChild: typeof startChild;
	startCommand(options: StartOptions): Promise<Public<SupervisedProgram>>;
	openFile(path: string, logger: Logger): OpenFile;
}

/** What all parts of the runner share. */
export interface Surroundings {
	/** disco-env's own PATH, which is used to look up commands. */
	readonly path: string | undefined;
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly logger: Logger;
	readonly system: System;
	/** Writes to standard output, which is used when the file is `-`. */
	readonly print: (bytes: Uint8Array) => void;
}

export const nodeSystem: System = {
	openSession,
	checkStart,
	startChild,
	startCommand: startProgram,
	openFile: (path, logger) => new VariablesFile(path, logger),
};
