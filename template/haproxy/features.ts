/** Features of the Runtime API that depend on HAProxy's version. */
export interface Features {
	/** Whether `add server` and `del server` work, including health checks for added servers. */
	readonly addsServers: boolean;
	/** Whether `add server` and `del server` are accepted only after `experimental-mode on`. */
	readonly experimental: boolean;
}

/**
 * Returns the features of a version such as `2.6.12-1+deb12u4`. HAProxy 2.4 introduced `add server`, but without health
 * checks, and its `del server` only worked for servers added that way. So we use these commands from 2.5 on. They are
 * experimental in 2.5 and stable since 2.6. If the version cannot be parsed, no feature is used.
 */
export function detectFeatures(version: string): Features {
	const [, major, minor] = /^(\d+)\.(\d+)/.exec(version) ?? [];
	// For example, version 2.5 becomes 2005.
	const versionNumber = Number(major) * 1000 + Number(minor);
	return { addsServers: versionNumber >= 2005, experimental: versionNumber === 2005 };
}
