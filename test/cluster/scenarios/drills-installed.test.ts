import { declareDrills } from '../drills/drill.ts';

declareDrills('installed');
