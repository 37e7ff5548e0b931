import { type Encodable, encodeJson } from "../json/index.ts";

/** Formats an API value as indented JSON, for `-format=json`. */
export function jsonText(value: unknown): string {
	return `${encodeJson(value as Encodable, true)}\n`;
}
