/**
 * Extracts a container's ID from its mount table (`/proc/self/mountinfo`). Docker and Podman include the ID in the
 * source paths of the files that they mount into /etc.
 */
export function parseContainerId(mountInfo: string): string | undefined {
	return /\/([0-9a-f]{64})\/\S+ \/etc\/(?:hostname|hosts|resolv\.conf) /.exec(mountInfo)?.[1];
}
