/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Handling of connections that all faces share: limits on the number of connections, eviction of slow
 * peers, encryption, a log that no peer can fill, and checks whether an address can be reached. Used from any thread,
 * unless a class says otherwise; never blocks.
 *
 * <h2>Why peers cannot exhaust the memory</h2>
 *
 * <p>The data that peers send, or do not take, counts in a {@link io.headrace.codecs.flow.ByteBudget}. These are all of
 * them, so the sum of their limits is what peers can make a process hold:
 *
 * <table>
 *   <caption>Budgets</caption>
 *   <tr><th>of</th><th>for</th><th>when it is full</th></tr>
 *   <tr><td>{@code WireNode}</td><td>unanswered appends and requests to the store</td>
 *       <td>no connection to the store is read</td></tr>
 *   <tr><td>{@code WireNode}</td><td>partial frames</td>
 *       <td>connections with one are read one at a time; who does not complete it is closed</td></tr>
 *   <tr><td>{@code WireNode}</td><td>unsent replies of the store</td>
 *       <td>reads get less data, replies are not encoded; who takes nothing is closed</td></tr>
 *   <tr><td>{@code CallsInFlight}</td><td>calls to the controller</td>
 *       <td>a connection with more than its share is closed</td></tr>
 *   <tr><td>{@code Peers}</td><td>unsent responses of the controller</td><td>the slowest peer is closed</td></tr>
 *   <tr><td>{@code HealthServer}</td><td>all that is unsent at the HTTP port</td><td>the slowest peer is closed</td></tr>
 *   <tr><td>{@code DataApi}</td><td>events that are published over HTTP</td><td>they stay in their sockets</td></tr>
 *   <tr><td>{@code RequestBody}, {@code DataApi}</td><td>bodies and long messages that are arriving</td>
 *       <td>they stay in their sockets</td></tr>
 *   <tr><td>{@code DataApi}, {@code TableRoutes}</td><td>large events, table entries, and pages of these</td>
 *       <td>they are not fetched; the slowest peer is closed</td></tr>
 *   <tr><td>{@code WaitingCommands}</td><td>commands for one partition that is being opened</td>
 *       <td>they are refused</td></tr>
 *   <tr><td>{@code AuditLog}</td><td>events of the audit that are not written yet</td><td>they are dropped</td></tr>
 * </table>
 *
 * <p>The store and the controller also have a budget for each connection, so that one peer does not take everything.
 *
 * <p>What is small is limited in number, and only for each connection: requests, waiting reads and writers at the store,
 * producers, transactions and subscriptions of a WebSocket, and the body of an administrative request. Over many connections these can add up; {@link
 * io.headrace.verticles.net.ConnectionLimit} says how many there are.
 */
@NullMarked
package io.headrace.verticles.net;

import org.jspecify.annotations.NullMarked;
