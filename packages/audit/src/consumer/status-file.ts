/** The file with the state of each device. The threads that only read it must not load the devices. */
export const DEVICE_STATUS_FILE = "devices.json";
