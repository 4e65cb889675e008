/** The build replaces this file by a bundle of all that a member is made of (`src/packaging`). */
export { serveCommand } from './serve';
