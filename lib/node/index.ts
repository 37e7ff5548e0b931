/**
 * Implements the interfaces of `lib/env` with Node. The deterministic core must not import this module, which the
 * linter enforces.
 */

export { findGroupId, findUserId, type SocketPermissions } from "./accounts.ts";
export { abandonedFileTarget, type StagedFile, stageFile, writeFileAtomic } from "./atomic-file.ts";
export { nodeClock } from "./clock.ts";
export { nodeRandom, sha256 } from "./crypto.ts";
export { nodeDisk } from "./disk.ts";
export { makeDirs } from "./make-directories.ts";
export { nodeNetwork, peekFirstByte, socketOf, wrapSocket } from "./network.ts";
export {
	type ReadLimit,
	type ReadTextOptions,
	readBytes,
	readBytesSync,
	readTextFile,
	readTextFileSync,
} from "./read-text.ts";
export { recordSources, requestSource, withSource } from "./request-source.ts";
export { notifySystemdReady } from "./systemd-ready.ts";
