import { POD_FAULTS } from './pod-faults.ts';
import { RESIZE_FAULTS } from './resize-faults.ts';
import { SERVER_FAULTS } from './server-faults.ts';
import { SERVICE_FAULTS } from './service-faults.ts';

export const FAULTS = { ...SERVER_FAULTS, ...POD_FAULTS, ...SERVICE_FAULTS, ...RESIZE_FAULTS };
