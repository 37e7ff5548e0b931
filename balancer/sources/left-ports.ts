import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Remembers across restarts that the ports for HTTP and HTTPS belong to another program. */
export interface LeftPortsMark {
	isSet(): boolean;
	set(): void;
	clear(): void;
}

/** The mark holds only for the `listeners` that were in use, so that it does not close other ports or addresses. */
export function leftPortsFile(dataDir: string, listeners = ""): LeftPortsMark {
	const path = join(dataDir, "ports-of-another-program");
	return {
		isSet: () => existsSync(path) && readFileSync(path, "utf8") === listeners,
		set: () => writeFileSync(path, listeners),
		clear: () => rmSync(path, { force: true }),
	};
}
