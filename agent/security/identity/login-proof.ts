import { createHash } from "node:crypto";
import { join } from "node:path";

/**
 * Returns the path of the file that `disco login -server` creates for a random proof, in the identity's private
 * directory. The server deletes the file when it receives the proof, so each proof works only once.
 */
export function loginProofPath(dataDir: string, proof: string): string {
	return join(dataDir, "cluster", `login-${createHash("sha256").update(proof).digest("hex")}`);
}

/** Returns the description by which `disco login -server` finds its token again. */
export function loginTokenDescription(node: string): string {
	return `Management token of server ${node}`;
}
