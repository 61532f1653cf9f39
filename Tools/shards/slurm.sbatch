#!/bin/sh
# Runs `assay simulate --cluster` as a Slurm array, one shard for each task. Tools/release makes a
# binary that runs on any node. Further arguments go to `assay simulate`.
#
#   sbatch Tools/shards/slurm.sbatch
#   assay simulate merge shard-*.jsonl
#
# The array must go from 0 to SHARDS - 1. To repeat one shard: sbatch --array=17 ...
#
#SBATCH --job-name=assay
#SBATCH --array=0-99
#SBATCH --cpus-per-task=4
#SBATCH --mem=2G
#SBATCH --time=01:00:00
#SBATCH --output=shard-%a.jsonl
#SBATCH --error=shard-%a.log
exec "${ASSAY:-assay}" simulate --cluster --seeds "${SEEDS:-0..<1000000}" \
  --shard "$SLURM_ARRAY_TASK_ID/${SHARDS:-100}" "$@"
