import template from "./compress.ctmpl";
import type { RouteOption } from "./option.ts";
import { parseOnOff } from "./values.ts";

export const compress: RouteOption<true> = {
	label: "COMPRESS",
	example: "true",
	meaning: "compresses text responses",
	read: parseOnOff,
	describe: () => "compress",
	fields: (isOn) => ({ Compress: isOn === true }),
	template,
};
