import type { Config } from "../config/config.ts";
import { sameVariables } from "../variables/environment.ts";
import type { DesiredVariables } from "./desired-variables.ts";

/** What disco-env gives a program. A reloaded configuration is a new revision, even with the same variables. */
export interface Revision extends DesiredVariables {
	readonly config: Config;
	/** The text of a file that was there at the start, if its variables are unknown. */
	readonly text?: Buffer;
}

export function sameRevision(one: Revision | undefined, other: Revision | undefined): boolean {
	if (one === undefined || other === undefined) return false;
	if (one.config !== other.config || one.text !== other.text || !sameVariables(one.child, other.child)) return false;
	return one.config.file === undefined || sameVariables(one.forFile, other.forFile);
}
