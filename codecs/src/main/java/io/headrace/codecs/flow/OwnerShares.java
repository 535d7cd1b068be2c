/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The usage and the waiting requests of one {@link ByteBudget}, by owner. An owner without either has no state. The null
 * owner stands for requests that only the budget's own limit restricts.
 *
 * <p>Thread-safe. No callback runs while the monitor is held.
 */
final class OwnerShares {

    /** A subject may hold as much as remains free, which is at most half of the budget. */
    private static final int SUBJECT_FACTOR = 1;

    /** All subjects of an account together may hold seven eighths. */
    private static final int ACCOUNT_FACTOR = 7;

    private static final BudgetOwner NO_OWNER = new BudgetOwner("", "");

    record Request(long bytes, Runnable granted) {}

    private static final class Account {
        /** The subjects with waiting requests, in the order of their turns. */
        final Set<Subject> turns = new LinkedHashSet<>();

        int subjects;
        long held;
    }

    private static final class Subject {
        final BudgetOwner owner;
        final Account account;
        final Queue<Request> requests = new ArrayDeque<>(0);
        long held;

        Subject(BudgetOwner owner, Account account) {
            this.owner = owner;
            this.account = account;
        }
    }

    private final long limit;
    private final long lowWaterMark;

    /** Scales the shares for waiting requests as the low-water mark scales the limit. */
    private final double lowWaterRatio;

    private final AtomicLong inFlight;
    private final Map<String, Account> accounts = new HashMap<>();
    private final Map<BudgetOwner, Subject> subjects = new HashMap<>();

    /** The accounts with waiting requests, in the order of their turns. */
    private final Set<Account> turns = new LinkedHashSet<>();

    private volatile boolean hasWaiters;

    /** @param inFlight the budget's total, which also changes outside this class for reservations without an owner */
    OwnerShares(long limit, long lowWaterMark, AtomicLong inFlight) {
        this.limit = limit;
        this.lowWaterMark = lowWaterMark;
        this.lowWaterRatio = (double) lowWaterMark / limit;
        this.inFlight = inFlight;
    }

    boolean hasWaiters() {
        return hasWaiters;
    }

    /** Returns whether a request of this owner is waiting, or of one that holds less. */
    synchronized boolean isWanted(BudgetOwner owner) {
        long held = held(owner);
        for (Account account : turns) {
            for (Subject subject : account.turns) {
                if (subject.held < held || subject.owner.equals(owner)) {
                    return true;
                }
            }
        }
        return false;
    }

    synchronized int count() {
        return subjects.size();
    }

    synchronized long held(BudgetOwner owner) {
        Subject subject = subjects.get(owner);
        return subject == null ? 0 : subject.held;
    }

    synchronized Map<BudgetOwner, Long> usage() {
        Map<BudgetOwner, Long> usage = new HashMap<>();
        subjects.forEach((owner, subject) -> {
            if (subject.held > 0) {
                usage.put(owner, subject.held);
            }
        });
        return usage;
    }

    /** Changes the usage of an owner, and the total. */
    synchronized void add(BudgetOwner owner, long bytes) {
        Subject subject = subjectOf(owner);
        charge(subject, bytes);
        removeIfUnused(subject);
    }

    /** Returns the bytes that an owner may add; negative if it exceeds its share or the budget its limit. */
    long available(BudgetOwner owner) {
        return available(owner, 1);
    }

    boolean isBelowLowWaterMark(BudgetOwner owner) {
        return available(owner, lowWaterRatio) >= 0;
    }

    private synchronized long available(BudgetOwner owner, double ratio) {
        Account account = accounts.get(owner.account());
        return Math.min(
                limit - inFlight.get(),
                Math.min(
                        headroom(held(owner), SUBJECT_FACTOR * ratio),
                        headroom(account == null ? 0 : account.held, ACCOUNT_FACTOR * ratio)));
    }

    /** Solves {@code held + bytes <= factor * (free - bytes)}. A first reservation is exempt, so that any size can proceed. */
    private long headroom(long held, double factor) {
        return held == 0
                ? Long.MAX_VALUE
                : (long) Math.floor((factor * (limit - inFlight.get()) - held) / (factor + 1));
    }

    synchronized boolean tryAdd(BudgetOwner owner, long bytes) {
        boolean fits = bytes <= available(owner);
        if (fits) {
            add(owner, bytes);
        }
        return fits;
    }

    /** Reserves the bytes and returns true if they fit and no request is waiting. Otherwise queues the request. */
    synchronized boolean admitOrEnqueue(@Nullable BudgetOwner owner, Request request) {
        Subject subject = subjectOf(owner);
        long bytes = request.bytes;
        if (hasWaiters || !fitsSubject(subject, bytes) || !fitsAccount(subject, bytes) || !fitsBudget(subject, bytes)) {
            enqueue(owner, request);
            return false;
        }
        charge(subject, bytes);
        removeIfUnused(subject);
        return true;
    }

    synchronized void enqueue(@Nullable BudgetOwner owner, Request request) {
        Subject subject = subjectOf(owner);
        subject.requests.add(request);
        subject.account.turns.add(subject);
        turns.add(subject.account);
        hasWaiters = true;
    }

    synchronized boolean cancel(@Nullable BudgetOwner owner, Request request) {
        Subject subject = subjectOf(owner);
        boolean wasWaiting = subject.requests.remove(request);
        onDequeued(subject);
        return wasWaiting;
    }

    synchronized boolean canAdmit() {
        return nextTurn() != null;
    }

    /** Reserves the bytes of the request whose turn it is, and returns it, or null if it does not fit. */
    synchronized @Nullable Request admitNext() {
        Subject subject = nextTurn();
        if (subject == null) {
            return null;
        }
        Request request = subject.requests.remove();
        charge(subject, request.bytes);
        moveToEnd(subject.account.turns, subject);
        moveToEnd(turns, subject.account);
        onDequeued(subject);
        return request;
    }

    /** Skips owners that have used their share. Any other keeps its turn, so that small requests cannot starve a large one. */
    private @Nullable Subject nextTurn() {
        for (Account account : turns) {
            for (Subject subject : account.turns) {
                long bytes = subject.requests.element().bytes;
                if (fitsSubject(subject, bytes)) {
                    if (!fitsAccount(subject, bytes)) {
                        break;
                    }
                    return fitsBudget(subject, bytes) ? subject : null;
                }
            }
        }
        return null;
    }

    private boolean fitsSubject(Subject subject, long bytes) {
        return bytes <= headroom(subject.held, SUBJECT_FACTOR * lowWaterRatio);
    }

    private boolean fitsAccount(Subject subject, long bytes) {
        return bytes <= headroom(subject.account.held, ACCOUNT_FACTOR * lowWaterRatio);
    }

    private boolean fitsBudget(Subject subject, long bytes) {
        long used = inFlight.get();
        return used == 0 || used + bytes <= (subject.owner.equals(NO_OWNER) ? lowWaterMark : limit);
    }

    private void charge(Subject subject, long bytes) {
        inFlight.addAndGet(bytes);
        if (!subject.owner.equals(NO_OWNER)) {
            subject.held += bytes;
            subject.account.held += bytes;
        }
    }

    private Subject subjectOf(@Nullable BudgetOwner owner) {
        BudgetOwner key = owner == null ? NO_OWNER : owner;
        Subject subject = subjects.get(key);
        if (subject == null) {
            subject = new Subject(key, accounts.computeIfAbsent(key.account(), name -> new Account()));
            subject.account.subjects++;
            subjects.put(key, subject);
        }
        return subject;
    }

    private void onDequeued(Subject subject) {
        if (subject.requests.isEmpty() && subject.account.turns.remove(subject) && subject.account.turns.isEmpty()) {
            turns.remove(subject.account);
            hasWaiters = !turns.isEmpty();
        }
        removeIfUnused(subject);
    }

    private void removeIfUnused(Subject subject) {
        if (subject.held == 0 && subject.requests.isEmpty()) {
            subjects.remove(subject.owner);
            if (--subject.account.subjects == 0) {
                accounts.remove(subject.owner.account());
            }
        }
    }

    private static <T> void moveToEnd(Set<T> order, T element) {
        order.remove(element);
        order.add(element);
    }
}
