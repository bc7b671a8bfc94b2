package io.millrace.proxy.net.loop;

import io.netty.channel.IoEvent;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.unix.FileDescriptor;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.util.ArrayDeque;

/**
 * Netty's epoll handler with rounds that one can ask for, and without two faults that it has in 4.2.22, each of which loses
 * connections.
 *
 * <p>A registration survives a time in which no event is wanted. A connection that is paused after its peer has sent FIN
 * wants none; Netty then takes its descriptor out of the epoll set but goes on as if it were there, so that reading can
 * never begin again ({@code epoll_ctl} fails with ENOENT). Here it stays in the set, for errors, which the kernel reports
 * whatever is asked for, and edge triggered, so that one which lasts (both sides have ended, a slow reader has not) is told
 * once.
 *
 * <p>A new connection gets no event of an older one. When a connection is closed while its event still waits among those
 * that epoll has returned, the next one to be opened gets its descriptor, and Netty gives it that event: the end of
 * somebody else's input, in the middle of connecting. Here no connection gets events of a round that began before it was
 * registered; the kernel repeats what was meant for it in the next.
 *
 * <p>A {@link RawHandle} needs neither: it is registered as it is, and sees to the second by itself.
 *
 * <p>Threading: as Netty's.
 */
final class MendedEpoll implements IoHandler, PollRounds {

    private static final EpollIoOps ERRORS_ONCE = EpollIoOps.EPOLLERR.with(EpollIoOps.EPOLLET);

    /** Netty 4.2.7, which Spring Boot 4.0 selects, lacks this constant. */
    private static final EpollIoOps NONE = EpollIoOps.EPOLLIN.without(EpollIoOps.EPOLLIN);

    private final SingleThreadEventExecutor executor;
    private final IoHandler epoll;
    private final ArrayDeque<RawHandle> waitingForRound = new ArrayDeque<>();
    private final ArrayDeque<Runnable> afterEvents = new ArrayDeque<>();
    private final LeaveToSleep leave = new LeaveToSleep();
    private final EventBatching batching = new EventBatching(NanoClock.now());
    private long round;
    private boolean handlesEvents;

    private MendedEpoll(SingleThreadEventExecutor executor, IoHandler epoll) {
        this.executor = executor;
        this.epoll = epoll;
    }

    static IoHandlerFactory newFactory() {
        IoHandlerFactory factory = EpollIoHandler.newFactory();
        return executor -> new MendedEpoll((SingleThreadEventExecutor) executor, factory.newHandler(executor));
    }

    @Override
    public IoRegistration register(IoHandle handle) throws Exception {
        if (handle instanceof RawHandle raw) {
            raw.registeredIn(this);
            return epoll.register(raw);
        }
        return new Registration(epoll.register(new Handle((EpollIoHandle) handle, round)));
    }

    @Override
    public void initialize() {
        epoll.initialize();
    }

    @Override
    public int run(IoHandlerContext context) {
        pauseToBatch();
        round++;
        handlesEvents = true;
        try {
            int handled = handleEvents(context);
            runWhatWaits();
            return handled;
        } finally {
            handlesEvents = false;
        }
    }

    private void pauseToBatch() {
        long nowNanos = NanoClock.now();
        long pauseNanos = batching.pauseNanos(nowNanos);
        if (pauseNanos > 0 && leave.canBlock()) {
            batching.pause(pauseNanos);
            nowNanos = NanoClock.now();
        }
        batching.beginPoll(nowNanos);
    }

    private int handleEvents(IoHandlerContext context) {
        int waiting = waitingForRound.size();
        leave.context = context;
        int handled = epoll.run(leave);
        for (int i = 0; i < waiting; i++) {
            waitingForRound.removeFirst().onRound();
        }
        return handled + waiting;
    }

    private void runWhatWaits() {
        for (Runnable task = afterEvents.pollFirst(); task != null; task = afterEvents.pollFirst()) {
            task.run();
        }
    }

    @Override
    public void runSoon(Runnable task) {
        if (handlesEvents) {
            afterEvents.addLast(task);
        } else {
            executor.execute(task);
        }
    }

    @Override
    public void callInNext(RawHandle handle) {
        waitingForRound.addLast(handle);
    }

    @Override
    public long current() {
        return round;
    }

    @Override
    public long countEvent(long previousNanos) {
        return batching.countEvent(previousNanos);
    }

    @Override
    public void wakeup() {
        batching.endPause();
        epoll.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> handleType) {
        return epoll.isCompatible(handleType);
    }

    @Override
    public void prepareToDestroy() {
        epoll.prepareToDestroy();
    }

    @Override
    public void destroy() {
        epoll.destroy();
    }

    /**
     * What the loop says to the handler, but for leave to sleep.
     *
     * <p>Why: the loop would read the clock, twice a round, to see whether a timer is due. The sleep ends by itself when one is.
     */
    private final class LeaveToSleep implements IoHandlerContext {
        private IoHandlerContext context;

        @Override
        public boolean canBlock() {
            return waitingForRound.isEmpty() && executor.pendingTasks() == 0;
        }

        @Override
        public long delayNanos(long currentTimeNanos) {
            return context.delayNanos(currentTimeNanos);
        }

        @Override
        public long deadlineNanos() {
            return context.deadlineNanos();
        }

        @Override
        public void reportActiveIoTime(long activeNanos) {
            context.reportActiveIoTime(activeNanos);
        }

        @Override
        public boolean shouldReportActiveIoTime() {
            return context.shouldReportActiveIoTime();
        }
    }

    /** A channel as the handler sees it, which does not get what came before it. */
    @SuppressWarnings("try")
    private final class Handle implements EpollIoHandle {
        private final EpollIoHandle handle;
        private final long registeredInRound;

        Handle(EpollIoHandle handle, long registeredInRound) {
            this.handle = handle;
            this.registeredInRound = registeredInRound;
        }

        @Override
        public void handle(IoRegistration registration, IoEvent event) {
            if (round != registeredInRound) {
                handle.handle(registration, event);
            }
        }

        @Override
        public FileDescriptor fd() {
            return handle.fd();
        }

        @Override
        public void registered() {
            handle.registered();
        }

        @Override
        public void unregistered() {
            handle.unregistered();
        }

        @Override
        public void close() throws Exception {
            handle.close();
        }
    }

    /** Netty's registration, which is never told that nothing is wanted once it was told otherwise. */
    private static final class Registration implements IoRegistration {
        private final IoRegistration registration;
        private boolean inSet;

        Registration(IoRegistration registration) {
            this.registration = registration;
        }

        @Override
        public long submit(IoOps ops) {
            boolean nothing = ops.equals(NONE);
            inSet |= !nothing;
            return registration.submit(nothing && inSet ? ERRORS_ONCE : ops);
        }

        @Override
        public <T> T attachment() {
            return registration.attachment();
        }

        @Override
        public boolean isValid() {
            return registration.isValid();
        }

        @Override
        public boolean cancel() {
            return registration.cancel();
        }
    }
}
