import { hash, randomBytes } from "node:crypto";
import type { Random } from "../env/index.ts";

export const nodeRandom: Random = {
	next: () => Math.random(),
	bytes: (count) => randomBytes(count),
};

/** Returns the base64-encoded SHA-256 hash of a string. */
export function sha256(text: string): string {
	return hash("sha256", text, "base64");
}
