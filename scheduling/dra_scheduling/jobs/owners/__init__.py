"""The owners of pods, and what their labels and annotations set for a job."""
