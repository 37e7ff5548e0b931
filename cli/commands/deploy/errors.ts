import { DiscoError } from "../../../lib/errors.ts";

/** Something other than the new version has failed: the input, Docker or the cluster. */
export function deployError(message: string): DiscoError {
	return new DiscoError("DEPLOY_FAILED", message);
}

/** The new version does not work. The message is stored in the cluster, so text from other programs belongs in `details`. */
export class BadVersion extends DiscoError {
	readonly service: string;
	readonly details: readonly string[];

	constructor(service: string, message: string, details: readonly string[]) {
		super("DEPLOY_BAD_VERSION", message);
		this.service = service;
		this.details = details;
	}
}

/** Ends the deployment without a rollback, because no further change is safe. */
export class Halt extends DiscoError {
	constructor(message: string) {
		super("DEPLOY_HALTED", message);
	}
}
