import type { InstanceRecord } from "../endpoints/index.ts";
import type { DnsRecord, RecordData } from "./records.ts";

/** Everything apart from the instance itself that its records depend on. */
export interface SrvSettings {
	readonly domain: string;
	readonly datacenter: string;
	readonly ttlSeconds: number;
	readonly wan: boolean;
	readonly options: { readonly additionalNodeMetaTxt: boolean };
}

/** What one instance contributes to an SRV answer. */
export interface InstanceSrv {
	/** Instances with the same key have the same SRV record. */
	readonly key: string;
	readonly data: RecordData;
	readonly additional: readonly DnsRecord[];
	/** Whether the target is a host name that has to be followed. */
	readonly isHostName: boolean;
	readonly settings: SrvSettings;
}

/** The cache is emptied after this many records have been added. */
const recordsMax = 50_000;

/**
 * The key is the object that a lookup has just returned for the question's token. A change replaces that object, so an
 * entry can neither be stale nor reveal an instance that the token may not read.
 */
let byInstance = new WeakMap<InstanceRecord, InstanceSrv>();
let recordCount = 0;

/** Returns the instance's records if they were built with the same settings. */
export function findSrv(instance: InstanceRecord, settings: SrvSettings): InstanceSrv | undefined {
	const cached = byInstance.get(instance);
	const isUsable =
		cached?.settings.domain === settings.domain &&
		cached.settings.datacenter === settings.datacenter &&
		cached.settings.ttlSeconds === settings.ttlSeconds &&
		cached.settings.wan === settings.wan &&
		cached.settings.options.additionalNodeMetaTxt === settings.options.additionalNodeMetaTxt;
	return isUsable ? cached : undefined;
}

export function rememberSrv(instance: InstanceRecord, srv: InstanceSrv): void {
	if (recordCount >= recordsMax) {
		byInstance = new WeakMap();
		recordCount = 0;
	}
	recordCount += 1 + srv.additional.length;
	byInstance.set(instance, srv);
}
