import { hash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { errorCode } from "../errors.ts";

/** Returns undefined instead of failing if a file of /proc is missing or hidden, or if its process has ended. */
export function readFromProc<Result>(read: () => Result): Result | undefined {
	try {
		return read();
	} catch (error) {
		if (["ENOENT", "ESRCH", "EACCES", "EPERM", "EINVAL"].includes(errorCode(error) ?? "")) return undefined;
		throw error;
	}
}

/**
 * Returns a number that is equal for processes in the same network namespace, or undefined if that is unknown. Unlike
 * `ns/net`, this file is also visible for the processes of other users.
 */
export function findNetworkNumber(pid: string): number | undefined {
	return readFromProc(() => statSync(`/proc/${pid}/net/dev`).ino);
}

let ownId: { readonly value: string | undefined } | undefined;

/** Returns an ID of this process's network namespace that no other machine has. It changes with each boot. */
export function ownNetworkId(): string | undefined {
	ownId ??= { value: readNetworkId() };
	return ownId.value;
}

function readNetworkId(): string | undefined {
	const bootId = readFromProc(() => readFileSync("/proc/sys/kernel/random/boot_id", "utf8"));
	const number = findNetworkNumber("self");
	if (bootId === undefined || number === undefined) return undefined;
	return hash("sha256", `${bootId} ${number}`, "hex").slice(0, 16);
}
