import { DiscoError, type ErrorCode } from "../../lib/errors.ts";

/** The agent needs a data directory, and no source sets one. */
export class DataDirMissingError extends DiscoError {
	constructor() {
		super(
			"CONFIG_INVALID",
			"data_dir is missing; set a directory for the data (-data-dir), or run disco agent -dev to try disco in memory",
		);
	}
}

/** The configuration has unknown keys. The message also lists its other problems. */
export class UnknownKeysError extends DiscoError {
	/** The path of each key, such as `ports.htp`. */
	readonly keys: readonly string[];

	constructor(code: ErrorCode, message: string, keys: readonly string[]) {
		super(code, message);
		this.keys = keys;
	}
}
