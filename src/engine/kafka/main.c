/* SPDX-License-Identifier: Apache-2.0 */
/* weir-kafka: the reader of one topic, or the writer of one engine. */
#include "src/engine/common/engine_program.h"
#include "src/engine/kafka/kafka_loop.h"
#include "src/engine/kafka/kafka_reader.h"
#include "src/engine/kafka/kafka_writer.h"

int main(int argc, char **argv)
{
    const struct engine_open *open =
        engine_program_open(argc, argv, ENGINE_KAFKA);

    kafka_loop_init();
    if (open->topic != NULL) {
        kafka_reader_run(open);
    }
    kafka_writer_run(&open->settings);
}
