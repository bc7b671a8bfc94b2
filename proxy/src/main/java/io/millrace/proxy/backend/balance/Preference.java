package io.millrace.proxy.backend.balance;

/** Which of two indexes is the better one to take now. Threading: one event loop. */
interface Preference {

    /** Whether {@code second} is better than {@code first}, which came up by its weight and is to be taken when nothing is against it. */
    boolean prefersSecond(int first, int second);
}
