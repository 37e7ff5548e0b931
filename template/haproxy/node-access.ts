import type { Clock } from "../../lib/env/index.ts";
import { PromptConnection } from "../../lib/haproxy/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { LoadedMark, readRegularFile } from "./loaded-mark.ts";
import type { DriverAccess } from "./settings.ts";

/** Returns the access to this machine's sockets and files. */
export function createNodeAccess(clock: Clock, log: Logger): DriverAccess {
	return {
		connect: (address, timeoutMs) => new PromptConnection(address, clock, timeoutMs),
		readFile: (path) => readRegularFile(path, log),
		openMark: (file) => new LoadedMark(file, log),
	};
}
