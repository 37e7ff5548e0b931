import { formatIpAddress, parseIpAddress } from "../ip-address.ts";

/** Returns an IP address or a network such as `10.0.0.0/8` in the usual spelling; undefined if the text is neither. */
export function parseNetwork(text: string): string | undefined {
	const [, host = "", bits] = /^([^/%]*)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
	const address = parseIpAddress(host);
	if (address === undefined) return undefined;
	const plain = formatIpAddress(address);
	if (bits === undefined) return plain;
	return Number(bits) > (plain.includes(":") ? 128 : 32) ? undefined : `${plain}/${Number(bits)}`;
}
