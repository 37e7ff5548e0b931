/**
 * When to remove the services of a container that has exited (`-deregister`): after every exit, or only after a
 * successful one.
 */
export type DeregistrationPolicy = "always" | "on-success";

/**
 * Returns whether a container that exited with `exitCode` keeps its services.
 *
 * With `on-success`, only a failed container keeps its services. As in the original registrator, an exit code with the
 * bit 0x80 set (137 and 143, but also 200 and 255) counts as an intentional stop by a signal, not as a failure. An
 * unknown exit code counts as success.
 */
export function keepsServices(policy: DeregistrationPolicy, exitCode: number | undefined): boolean {
	if (policy === "always" || exitCode === undefined || exitCode === 0) return false;
	return (exitCode & 128) === 0;
}
