/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/* Preloaded into a test machine's processes. Delays each sync by as many milliseconds as $SYNC_DELAY_FILE has bytes. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { STEP_MILLIS = 20 };

/* Rereads the delay, so that a hung sync completes when the test repairs the disk. */
static void delay(int descriptor) {
    const char *file = getenv("SYNC_DELAY_FILE");
    struct stat control, target;
    if (file == NULL || fstat(descriptor, &target) != 0) {
        return;
    }
    /* Long-term storage is on another file system, and is not affected. */
    for (off_t waited = 0; stat(file, &control) == 0 && control.st_dev == target.st_dev && waited < control.st_size;
         waited += STEP_MILLIS) {
        usleep(STEP_MILLIS * 1000);
    }
}

int fsync(int descriptor) {
    delay(descriptor);
    return syscall(SYS_fsync, descriptor);
}

int fdatasync(int descriptor) {
    delay(descriptor);
    return syscall(SYS_fdatasync, descriptor);
}
