import { type HaproxyClient, nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { listeningFailure } from "../../lib/node/listening-failure.ts";
import type { BalancerDependencies } from "../dependencies.ts";
import type { RoutesConfig } from "../settings/index.ts";
import { createConfigChecker } from "./file-check.ts";
import { type ProxyFiles, RouteFiles } from "./files.ts";

/** Everything that `ManagedProxy` and its driver use to access the machine, so that a simulation can replace it. */
export interface ProxyDependencies
	extends Pick<BalancerDependencies, "clock" | "activity" | "log" | "passive" | "onLoaded"> {
	readonly files: ProxyFiles;
	readonly haproxy: HaproxyClient;
	/** Returns why HAProxy or nginx rejects a configuration; undefined if the configuration is valid. */
	readonly checkFile: (text: string) => Promise<string | undefined>;
	/** Returns the error code if a TCP port cannot be opened. */
	readonly listeningFailure: (host: string, port: number) => Promise<string | undefined>;
}

export function nodeProxyDependencies(config: RoutesConfig, base: BalancerDependencies): ProxyDependencies {
	const files = new RouteFiles(config);
	const checkFile = createConfigChecker({ ...base, config, path: files.paths.check });
	return { ...base, files, haproxy: nodeHaproxyClient, checkFile, listeningFailure };
}
