/** Evaluates expressions about the machine's addresses in the language of go-sockaddr: `{{ GetInterfaceIP "eth0" }}`. */
export { attributes } from "./attributes.ts";
export { expandAddresses } from "./expand.ts";
export { functions as addressFunctions, type PipeValue } from "./functions.ts";
export { addressText, type InterfaceAddress, interfaceAddresses } from "./interface-address.ts";
