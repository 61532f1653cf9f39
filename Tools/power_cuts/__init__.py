"""The parts of Tools/powercuts."""
