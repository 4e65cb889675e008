/** The operating systems on which members can run as processes. */

/** Windows can neither pause a process nor sync a directory. Undefined on all other systems. */
export function whyNoMemberProcesses(platform: string): string | undefined {
  if (platform !== 'win32') return undefined;
  return 'members cannot run on native Windows, so run this in WSL (https://aka.ms/wsl)';
}
