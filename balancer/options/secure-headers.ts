import type { RouteOption } from "./option.ts";
import template from "./secure-headers.ctmpl";
import { parseOnOff } from "./values.ts";

export const secureHeaders: RouteOption<true> = {
	label: "SECURE_HEADERS",
	example: "true",
	meaning: "adds [security headers](#security-headers-and-cors) that the application has not set",
	read: parseOnOff,
	describe: () => "security headers",
	fields: (isOn) => ({ SecureHeaders: isOn === true }),
	template,
};
