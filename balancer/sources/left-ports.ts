import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Remembers across restarts that the ports for HTTP and HTTPS belong to another program. */
export interface LeftPortsMark {
	isSet(): boolean;
	set(): void;
	clear(): void;
}

export function leftPortsFile(dataDir: string): LeftPortsMark {
	const path = join(dataDir, "ports-of-another-program");
	return {
		isSet: () => existsSync(path),
		set: () => writeFileSync(path, ""),
		clear: () => rmSync(path, { force: true }),
	};
}
