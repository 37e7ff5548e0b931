import { settings } from "../settings.ts";
import { useRead } from "./live.ts";
import { fetchJson } from "./request.ts";

/** The response of `/v1/disco/dev`. */
export interface DevStatus {
	readonly Proxy: ProxyStatus | null;
	readonly Events: readonly { readonly Time: string; readonly Text: string }[];
}

export interface ProxyStatus {
	readonly Installed: boolean;
	readonly Running: boolean;
	readonly Version: string;
	readonly Address: string;
	readonly HTTPPort: number;
	readonly HTTPSPort: number;
	/** Says why no routes are served and what to do about it. It is empty if they are served. */
	readonly WhyNoRoutes: string;
	readonly Problem: string;
	readonly File: string;
	readonly Config: string;
}

/** Reads the state of the HAProxy that `disco dev` runs. Returns undefined while loading, and on any other agent. */
export function useDevProxy(): ProxyStatus | undefined {
	return useRead(async (signal) => {
		if (!settings.dev) return undefined;
		return (await fetchJson<DevStatus>("v1/disco/dev", signal)).value.Proxy ?? undefined;
	}, []);
}
