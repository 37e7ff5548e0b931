import { createHash } from "node:crypto";
import { join } from "node:path";

/**
 * Returns the path of the proof file for `disco login -server`. The command proves that it runs on the server's machine
 * by creating a file, named after a random value, in the identity's private directory, and then sending that value. The
 * server deletes the file when it receives the value, so each proof works only once.
 */
export function loginProofPath(dataDir: string, proof: string): string {
	return join(dataDir, "cluster", `login-${createHash("sha256").update(proof).digest("hex")}`);
}

/**
 * Returns the description of the token that `disco login -server` creates. Later logins find the token by this text.
 */
export function loginTokenDescription(node: string): string {
	return `Management token of server ${node}`;
}
