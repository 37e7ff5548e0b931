import { hash } from "node:crypto";

/** Returns the base64-encoded SHA-256 hash of a string. */
export function sha256(text: string): string {
	return hash("sha256", text, "base64");
}
