"""Jobs and receivers in web frameworks. Each module imports its own framework."""
