import { createHash } from "node:crypto";
import { join } from "node:path";

/**
 * Returns the file that `disco login -server` creates for a random proof, in the private directory of the identity. The server deletes it when
 * it receives the proof, so each proof works once.
 */
export function loginProofPath(dataDir: string, proof: string): string {
	return join(dataDir, "cluster", `login-${createHash("sha256").update(proof).digest("hex")}`);
}

/** Returns the description by which the token of `disco login -server` is found again. */
export function loginTokenDescription(node: string): string {
	return `Management token of server ${node}`;
}
