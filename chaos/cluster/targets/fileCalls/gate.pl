# gate.pl FILTER OWN_CALLS GATED_CALLS [IS_WATCHED DIRECTORY PROGRAM ARGUMENT...]
#
# Runs an unmodified program under a seccomp filter (see filter.ts), and lets the runner decide on
# each call that changes or syncs a file in DIRECTORY, a real path. Only the calling thread waits.
# Without a program, it only tests that the filter can be installed. It needs no Perl module.
#
# The runner is at the other end of the socket on descriptor 3. It receives "ID CALL KIND PREVIOUS
# THREAD ARGUMENTS DATA_END FILES", with the file names in hex, and sends "ID ERRNO", where 0 lets
# the call proceed. "watch 0" and "watch 1" turn the reports off and on. When the socket closes, the
# program is killed.
use strict;

my ($filterHex, $ownCalls, $gatedCalls, $isWatched, $directory, @program) = @ARGV;
my ($PRCTL, $SECCOMP, $IOCTL, $SENDMSG, $RECVMSG, $WAIT4, $SIGPROCMASK, $SIGNALFD, $PTRACE) =
  map { 0 + $_ } split /,/, $ownCalls;
my %calls = map { my ($number, @rest) = split /:/; ($number, \@rest) } split /,/, $gatedCalls;

# These values come from the headers of Linux, and are the same on x86-64 and arm64.
my ($SET_DEATH_SIGNAL, $SET_SUBREAPER, $SET_NO_NEW_PRIVILEGES) = (1, 36, 38);
my ($AT_FDCWD, $PATH_MAX, $PROT_WRITE) = (-100, 4096, 2);
my ($O_CREAT, $O_TRUNC, $O_PATH) = (0x40, 0x200, 0x200000);
my ($SEEK_DATA, $SEEK_HOLE) = (3, 4);
my ($EPERM, $EINTR, $ENXIO, $EACCES, $ENOSYS) = (1, 4, 6, 13, 38);
my ($ERESTARTSYS, $ERESTARTNOINTR) = (512, 513);

# Seccomp: the operation and flags of a filter, and the requests and flags of its listener.
my ($SET_FILTER, $NEW_LISTENER, $WAIT_KILLABLE, $INSTRUCTION_BYTES) = (1, 8, 32, 8);
my ($RECEIVE, $SEND, $IS_VALID, $SET_FLAGS) = (0xc0502100, 0xc0182101, 0x80082102, 0x40082104);
my ($NOTIFICATION_BYTES, $LET_PROCEED, $SYNC_WAKE_UP) = (80, 1, 1);

# Sockets. $RIGHTS_BYTES is the length of a control message with one descriptor.
my ($AF_UNIX, $SOCK_STREAM, $NO_SIGPIPE) = (1, 1, 0x4000);
my ($SOL_SOCKET, $SCM_RIGHTS, $RIGHTS_BYTES) = (1, 1, 20);

# Signals, and the status that wait4() reports.
my ($SIGILL, $SIGTRAP, $SIGFPE, $SIGKILL, $SIGSEGV, $SIGCHLD) = (4, 5, 8, 9, 11, 17);
my ($SIG_BLOCK, $SIG_IGN, $SA_RESTART, $SIGNAL_SET_BYTES) = (0, 1, 0x10000000, 8);
my ($WAIT_ANY_THREAD, $SIGNAL_BITS, $STOPPED) = (0x40000001, 0x7f, 0x7f);

# Ptrace, which is used only on x86-64. A register is named by its place in user_regs_struct.
my ($POKE, $CONTINUE, $GET_REGISTERS, $DETACH, $SEIZE, $LISTEN) = (6, 7, 12, 17, 0x4206, 0x4208);
my ($FOLLOW_FORK_CLONE_EXEC, $EXEC_EVENT, $STOP_EVENT) = (0x1a, 4, 128);
my ($R10, $R9, $R8, $RAX, $RDX, $RSI, $RDI, $ORIG_RAX) = (7 .. 10, 12 .. 15);
my ($REGISTER_COUNT, $WORD_BYTES) = (27, 8);

my $READ_BYTES = 4096;
my ($QUICK_RETRIES, $RETRY_SECONDS) = (3, 0.002);
# Databases keep their header in the first pages, and a write there usually commits.
my $HEADER_BYTES = 8192;

# Puts this process under the filter, and returns the descriptor that reports its calls.
sub installFilter {
  my $filter = pack 'H*', $filterHex;
  my $filterProgram = pack 'S x6 P', length($filter) / $INSTRUCTION_BYTES, $filter;
  syscall($PRCTL, $SET_NO_NEW_PRIVILEGES, 1, 0, 0, 0) == 0 or die "prctl: $!\n";
  # From Linux 5.19 on, a signal need not interrupt a call that the gate has received.
  my $listener = syscall($SECCOMP, $SET_FILTER, $NEW_LISTENER | $WAIT_KILLABLE, $filterProgram);
  $listener = syscall($SECCOMP, $SET_FILTER, $NEW_LISTENER, $filterProgram) if $listener < 0;
  $listener >= 0 or die "seccomp: $!\n";
  return $listener;
}

# Sends or receives a descriptor over a Unix socket (SCM_RIGHTS).
sub transfer {
  my ($call, $socket, $descriptor) = @_;
  my $byte = pack 'x';
  my $control = pack 'Q l l l x4', $RIGHTS_BYTES, $SOL_SOCKET, $SCM_RIGHTS, $descriptor;
  my $vector = pack 'P Q', $byte, 1;
  my $message = pack 'x16 P Q P Q x8', $vector, 1, $control, length $control;
  syscall($call, fileno $socket, $message, 0) == 1 or die "the filter was not installed\n";
  return unpack 'x16 l', $control;
}

unless (@program) {
  # With the listener closed, a gated call fails instead of waiting for ever.
  open(my $listener, '<&=', installFilter());
  close $listener;
  exit 0;
}

open(my $runner, '+<&=', 3) or die "descriptor 3: $!\n";
socketpair(my $gateEnd, my $childEnd, $AF_UNIX, $SOCK_STREAM, 0) or die "socketpair: $!\n";
setpgrp(0, 0);
# A wrapper script may exit before the store. The store then becomes a child of this process.
syscall($PRCTL, $SET_SUBREAPER, 1, 0, 0, 0);
my $child = fork // die "fork: $!\n";
if ($child == 0) {
  close $runner;
  syscall($PRCTL, $SET_DEATH_SIGNAL, $SIGKILL, 0, 0, 0);
  transfer($SENDMSG, $childEnd, installFilter());
  exec { $program[0] } @program or die "cannot run $program[0]: $!\n";
}
# The gate must outlast a graceful shutdown of the store.
$SIG{$_} = 'IGNORE' for qw(TERM INT QUIT HUP USR1 USR2);
close $childEnd;
my $listener = transfer($RECVMSG, $gateEnd, -1);
# From Linux 6.6 on, this makes the hand-over between the two processes cheaper.
syscall($IOCTL, $listener, $SET_FLAGS, $SYNC_WAKE_UP);
my $signalMask = pack 'Q', 1 << $SIGCHLD - 1;
syscall($SIGPROCMASK, $SIG_BLOCK, $signalMask, 0, $SIGNAL_SET_BYTES);
open(my $children, '<&=', syscall($SIGNALFD, -1, $signalMask, $SIGNAL_SET_BYTES, 0))
  or die "signalfd: $!\n";

# Once no descendant is left, exits in the same way as the program did.
my $status = 0;
sub reap {
  my $pid;
  my $bytes = pack 'l', 0;
  while (($pid = syscall($WAIT4, -1, $bytes, $WAIT_ANY_THREAD, 0)) > 0) {
    my ($state, $signal, $event) = unpack 'C C S', $bytes;
    if ($state == $STOPPED) { resume($pid, $signal, $event) }
    elsif ($pid == $child) { $status = unpack 'l', $bytes }
  }
  return if $pid == 0;
  $SIG{$_} = 'DEFAULT' for keys %SIG;
  kill $status & $SIGNAL_BITS, $$ if $status & $SIGNAL_BITS;
  exit $status >> 8;
}

# A signal whose handler lacks SA_RESTART makes a call fail with EINTR while it waits for the gate,
# which never happens on a disk. A process with such a handler is traced, to restart those calls.
sub traceIfInterruptible {
  my ($thread, $signal, $action) = @_;
  # A thread raises SIGILL to SIGFPE and SIGSEGV by itself, so they interrupt no call.
  return if $signal >= $SIGILL && $signal <= $SIGFPE || $signal == $SIGSEGV;
  my ($handler, $flags) = unpack 'Q2', bytesAt($thread, $action, 2 * $WORD_BYTES);
  return if $handler <= $SIG_IGN || $flags & $SA_RESTART;
  opendir(my $threads, "/proc/$thread/task") or return;
  syscall($PTRACE, $SEIZE, 0 + $_, 0, $FOLLOW_FORK_CLONE_EXEC) for grep /\d/, readdir $threads;
}

# Lets a traced thread go on as it would without the gate.
sub resume {
  my ($thread, $signal, $event) = @_;
  return syscall($PTRACE, $DETACH, $thread, 0, 0) if $event == $EXEC_EVENT;
  return syscall($PTRACE, $LISTEN, $thread, 0, 0) if $event == $STOP_EVENT && $signal != $SIGTRAP;
  return syscall($PTRACE, $CONTINUE, $thread, 0, 0) if $event;
  my $registers = "\0" x ($REGISTER_COUNT * $WORD_BYTES);
  syscall($PTRACE, $GET_REGISTERS, $thread, 0, $registers);
  my ($result, $number, @arguments) =
    (unpack 'q*', $registers)[$RAX, $ORIG_RAX, $RDI, $RSI, $RDX, $R10, $R8, $R9];
  if ($result == -$ERESTARTSYS && $calls{$number}) {
    my (undef, $path) = decode($thread, $number, \@arguments);
    # A call on a pipe or a socket can block, so the program expects it to be interrupted.
    my $canBlock = $path =~ /^(pipe|socket):/ || -p $path;
    syscall($PTRACE, $POKE, $thread, $WORD_BYTES * $RAX, -$ERESTARTNOINTR) unless $canBlock;
  }
  syscall($PTRACE, $CONTINUE, $thread, 0, $signal);
}

sub respond {
  my ($id, $errno) = @_;
  my $response = pack 'Q q l L', $id, 0, -$errno, $errno == 0 ? $LET_PROCEED : 0;
  syscall($IOCTL, $listener, $SEND, $response);
}

# Set if the kernel does not let the gate inspect the thread of the current call.
my $isDenied;
sub unreadable {
  $isDenied ||= $! == $EACCES || $! == $EPERM;
  return '';
}

sub bytesAt {
  my ($thread, $address, $length) = @_;
  open(my $memory, '<', "/proc/$thread/mem") or return unreadable();
  sysseek($memory, $address, 0);
  sysread($memory, my $bytes, $length);
  return $bytes // '';
}

sub realPath {
  sysopen(my $handle, $_[0], $O_PATH) or return '';
  return readlink '/proc/self/fd/' . fileno $handle;
}

# Returns the kind of a call, and the real paths that it refers to. Replaces a pointer to the flags
# of open() by those flags.
sub decode {
  my ($thread, $number, $arguments) = @_;
  my (undef, $kind, $layout) = @{ $calls{$number} };
  return ($kind, $directory) unless $layout;
  my ($base, @paths) = ('cwd');
  while ($layout =~ /([fdopPch])/g) {
    my ($meaning, $i) = ($1, pos($layout) - 1);
    my $argument = $arguments->[$i];
    my $descriptor = unpack 'l', pack 'l', $argument;
    if ($meaning eq 'f') { push @paths, readlink("/proc/$thread/fd/$descriptor") // unreadable() }
    elsif ($meaning eq 'd') { $base = $descriptor == $AT_FDCWD ? 'cwd' : "fd/$descriptor" }
    elsif ($meaning eq 'o') { $kind .= '-header' if $argument >= 0 && $argument < $HEADER_BYTES }
    elsif (lc $meaning eq 'p') {
      my $path = unpack 'Z*', bytesAt($thread, $argument, $PATH_MAX);
      $path = "/proc/$thread/$base/$path" if $path !~ m{^/};
      $path =~ s{^/proc/(thread-)?self/|^/dev/(?=fd/)}{/proc/$thread/};
      my ($parent, $name) = $path =~ m{^(.*/)([^/]+)/*\z}s;
      my $whole = ($meaning eq 'P' || $name =~ /^\.\.?\z/) && realPath($path);
      # Without its directory, the call will fail.
      $parent = $whole || realPath($parent) or return $kind;
      push @paths, $whole || "$parent/$name";
    } else {
      $argument = unpack 'Q', bytesAt($thread, $argument, $WORD_BYTES) if $meaning eq 'h';
      $arguments->[$i] = $argument;
      return $kind unless $argument & ($O_CREAT | $O_TRUNC);
      $kind = 'truncate' unless $argument & $O_CREAT;
    }
  }
  return ($kind, @paths);
}

# Returns a path relative to the data directory, or an empty one if it lies outside.
sub relative {
  my ($path) = @_;
  return '.' if $path eq $directory;
  return index($path, "$directory/") == 0 ? substr($path, 1 + length $directory) : '';
}

# Returns the offset from which a file has only holes. Node cannot ask for that, and would read a
# whole preallocated log before each truncation.
sub dataEnd {
  -f $_[0] && open(my $file, '<', $_[0]) or return 'Infinity';
  my $end = 0;
  while (my $start = sysseek($file, $end, $SEEK_DATA)) {
    $end = sysseek($file, $start, $SEEK_HOLE) or return 'Infinity';
  }
  return $! == $ENXIO ? 0 + $end : 'Infinity';
}

my (%previousCall, $failures);
sub receiveCall {
  my $notification = "\0" x $NOTIFICATION_BYTES;
  # The listener stays readable while the last process exits, so repeated failures must not spin.
  $failures = syscall($IOCTL, $listener, $RECEIVE, $notification) == 0 ? 0 : $failures + 1;
  return select undef, undef, undef, $failures > $QUICK_RETRIES ? $RETRY_SECONDS : 0 if $failures;
  my ($id, $thread, $number, @arguments) = unpack 'Q L x4 l x12 q6', $notification;
  my $name = $calls{$number}[0];
  # Most calls are writes to sockets.
  return respond($id, 0) if $name eq 'write' && readlink("/proc/$thread/fd/$arguments[0]") =~ /^\w/;
  $isDenied = 0;
  my ($kind, @paths) = decode($thread, $number, \@arguments);
  traceIfInterruptible($thread, @arguments) if $kind eq 'signal';
  return respond($id, 0) if $kind eq 'signal' || $kind eq 'map' && !($arguments[2] & $PROT_WRITE);
  # Node sets up a ring whether or not it uses it for files, and works without one.
  return respond($id, $ENOSYS)
    if $name eq 'io_uring_setup' && readlink("/proc/$thread/exe") =~ m{/node(js)?$};
  # A process that is being killed cannot be inspected either, but its call is no longer valid.
  ($kind, @paths) = ('denied', $directory)
    if $isDenied && syscall($IOCTL, $listener, $IS_VALID, $notification) == 0;
  my @all = map { relative($_) } @paths;
  my @files = grep { length } @all or return respond($id, 0);
  my $previous = $previousCall{ $files[0] } // 'none';
  delete $previousCall{ $files[0] } if $kind eq 'rename' || $kind eq 'delete';
  $previousCall{ $files[-1] } = $kind if $kind !~ /delete|map|async|denied/;
  return respond($id, 0) unless $isWatched || $kind =~ /async|denied/;
  my $end = $name eq 'ftruncate' ? dataEnd("/proc/$thread/fd/$arguments[0]") : 'Infinity';
  my @lists = (join(',', @arguments), $end, join(',', map { unpack 'H*', $_ } @all));
  send($runner, "$id $name $kind $previous $thread @lists\n", $NO_SIGPIPE);
}

my $input = '';
sub receiveDecisions {
  my $count = sysread($runner, $input, $READ_BYTES, length $input);
  return if !defined $count && $! == $EINTR;
  kill $SIGKILL, -$$ unless $count;
  while ($input =~ s/^(\w+) (\d+)\n//) { $1 eq 'watch' ? ($isWatched = $2) : respond($1, $2) }
}

my $sources = '';
vec($sources, $_, 1) = 1 for $listener, fileno $runner, fileno $children;
reap();
while (1) {
  select(my $ready = $sources, undef, undef, undef) > 0 or next;
  sysread($children, my $signals, $READ_BYTES), reap() if vec $ready, fileno $children, 1;
  receiveDecisions() if vec $ready, fileno $runner, 1;
  receiveCall() if vec $ready, $listener, 1;
}
