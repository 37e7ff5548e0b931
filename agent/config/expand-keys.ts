import { expandAddresses, type InterfaceAddress } from "../../lib/address-templates/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

const addressKeys = [
	"bind_addr",
	"client_addr",
	"advertise_addr",
	"advertise_addr_ipv4",
	"advertise_addr_ipv6",
	"advertise_addr_wan",
	"advertise_addr_wan_ipv4",
	"advertise_addr_wan_ipv6",
	"serf_lan",
	"serf_wan",
] as const;

const addressListKeys = ["recursors", "retry_join", "retry_join_wan", "start_join", "start_join_wan"] as const;

/**
 * Replaces address templates such as `{{ GetInterfaceIP "eth0" }}` with the addresses that they select from
 * `interfaces` (default: this machine's). Fails with `CONFIG_INVALID` for an invalid template, and with `ADDRESS_NONE`
 * if a template selects no address. With `onNoMatch`, a template that selects no address is dropped instead, and
 * `onNoMatch` receives the error message.
 */
export function withAddressesExpanded(
	fragment: Fragment,
	interfaces?: readonly InterfaceAddress[],
	onNoMatch?: (text: string) => void,
): Fragment {
	const expand = (key: string, text: string): string | undefined => {
		try {
			return expandAddresses(key, text, interfaces);
		} catch (error) {
			if (onNoMatch === undefined || errorCode(error) !== "ADDRESS_NONE") throw error;
			onNoMatch(errorMessage(error));
			return undefined;
		}
	};

	const { addresses = {}, ...rest } = fragment;
	const expanded: Record<string, unknown> = { ...rest };
	for (const key of addressKeys) setOrDelete(expanded, key, fragment[key] && expand(key, fragment[key]));

	for (const key of addressListKeys) {
		// A template may select several addresses.
		const expandedList = fragment[key]?.flatMap((text) =>
			text.includes("{{") ? (expand(key, text)?.split(/\s+/) ?? []) : [text],
		);
		setOrDelete(expanded, key, expandedList);
	}

	for (const [key, text] of Object.entries(addresses)) {
		const replaced = text && expand(`addresses.${key}`, text);
		if (replaced !== undefined) expanded["addresses"] = { ...(expanded["addresses"] ?? {}), [key]: replaced };
	}

	return expanded;
}

function setOrDelete(fields: Record<string, unknown>, key: string, value: unknown): void {
	if (value === undefined) delete fields[key];
	else fields[key] = value;
}
