import { DiscoError } from "../lib/errors.ts";

/** Returns the error for a failure that is not caused by the new version, but by the input, Docker or the cluster. */
export function deployError(message: string): DiscoError {
	return new DiscoError("DEPLOY_FAILED", message);
}

/**
 * Thrown when the new version does not work. The message is stored in the cluster, so it must not include text from
 * other programs, which may contain secrets. Such text, for example log lines, belongs in `details`.
 */
export class BadVersion extends DiscoError {
	readonly service: string;
	readonly details: readonly string[];

	constructor(service: string, message: string, details: readonly string[]) {
		super("DEPLOY_BAD_VERSION", message);
		this.service = service;
		this.details = details;
	}
}

/** Stops the deployment without a rollback, because any more changes would be unsafe. */
export class Halt extends DiscoError {
	constructor(message: string) {
		super("DEPLOY_HALTED", message);
	}
}

/** Thrown when a file of disco-template has not followed the deployment. */
export class FileBehind extends DiscoError {
	constructor(message: string) {
		super("DEPLOY_FAILED", message);
	}
}
